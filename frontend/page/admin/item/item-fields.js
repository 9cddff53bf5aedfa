//! The table of item-files/src/item_fields.rs. Do not edit: `make test ONLY=item_fields` writes it.

export const ITEM_FIELDS = [
  { name: "sku", label: "SKU", hint: "", isSwitch: false, form: "Always", followsParts: false, isPlain: false },
  { name: "barcode", label: "Barcode", hint: "", isSwitch: false, form: "Always", followsParts: false, isPlain: false },
  { name: "product", label: "Variant group", hint: "", isSwitch: false, form: "Never", followsParts: false, isPlain: false },
  { name: "source_id", label: "Id in the other system", hint: "", isSwitch: false, form: "Never", followsParts: false, isPlain: false },
  { name: "on_sale", label: "Active", hint: "If off, it is hidden from the shop.", isSwitch: true, form: "Always", followsParts: false, isPlain: false },
  { name: "tracked", label: "Track stock", hint: "If off, it never runs out.", isSwitch: true, form: "Always", followsParts: true, isPlain: false },
  { name: "requires_shipping", label: "Needs shipping", hint: "Turn this off for gift cards and downloads.", isSwitch: true, form: "WithShipments", followsParts: true, isPlain: true },
];
