//! The table of item-files/src/item_fields.rs. Do not edit: `make test ONLY=item_fields` writes it.

export const ITEM_FIELDS = [
  { name: "sku", label: "SKU", hint: "", isSwitch: false, form: "Always", followsParts: false, isPlain: false, isOnByDefault: false },
  { name: "barcode", label: "Barcode", hint: "", isSwitch: false, form: "Always", followsParts: false, isPlain: false, isOnByDefault: false },
  { name: "product", label: "Variant group", hint: "", isSwitch: false, form: "Never", followsParts: false, isPlain: false, isOnByDefault: false },
  { name: "source_id", label: "Id in the other system", hint: "", isSwitch: false, form: "Never", followsParts: false, isPlain: false, isOnByDefault: false },
  { name: "on_sale", label: "Active", hint: "If off, it is hidden from the shop.", isSwitch: true, form: "Always", followsParts: false, isPlain: false, isOnByDefault: true },
  { name: "tracked", label: "Track stock", hint: "If off, it never runs out.", isSwitch: true, form: "Always", followsParts: true, isPlain: false, isOnByDefault: true },
  { name: "requires_shipping", label: "Needs shipping", hint: "Turn this off for gift cards and downloads.", isSwitch: true, form: "WithShipments", followsParts: true, isPlain: true, isOnByDefault: true },
  { name: "fee", label: "Fee", hint: "For postage or a tip. A fee has no stock, needs no shipping, and counts as money but not as units.", isSwitch: true, form: "Always", followsParts: true, isPlain: true, isOnByDefault: false },
];
