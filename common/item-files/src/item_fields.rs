//! Declares the text and on/off fields of an item once, for item files, catalogctl and the forms of the web page. A new
//! field needs only an entry in `ITEM_FIELDS`.

use std::sync::Arc;

use catalog_model::v2::{Profile, ProfilePatch};

/// Describes a field of a [`Profile`] that is a single text or an on/off switch.
#[derive(Debug)]
pub struct ItemField {
    /// The field's name in JSON and as a column. With hyphens, it is also the name of the command-line option.
    pub name: &'static str,
    /// The option's description in `--help`.
    pub help: &'static str,
    /// The field's label in `catalogctl show`, of at most nine characters.
    pub term: &'static str,
    /// The field's label in a form. `hint` is shown below it.
    pub label: &'static str,
    pub hint: &'static str,
    pub form: Form,
    /// Whether a kit has this field as its parts have it, so that it cannot be set on a kit.
    pub follows_parts: bool,
    /// Whether an import copies the field's column as it is. Other fields, such as keys, have their own rules in
    /// `entries`.
    pub is_plain: bool,
    /// Whether a column with the field's name often means something else in a table that is not this store's export.
    pub is_ambiguous: bool,
    pub access: Access,
}

/// When the web page's forms for an item show a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    Always,
    WithShipments,
    Never,
}

#[derive(Debug)]
pub enum Access {
    /// A text of at most `MAX_IDENTIFIER` bytes, which is absent by default.
    Text { get: fn(&Profile) -> Option<Arc<str>>, set: fn(&mut ProfilePatch, Option<Arc<str>>) },
    /// A switch. `when_changed` describes it to the user when it does not have its default value.
    Switch { get: fn(&Profile) -> bool, set: fn(&mut ProfilePatch, bool), when_changed: &'static str },
}

const PLAIN: ItemField = ItemField {
    name: "",
    help: "",
    term: "",
    label: "",
    hint: "",
    form: Form::Always,
    follows_parts: false,
    is_plain: true,
    is_ambiguous: false,
    access: Access::Text { get: |_| None, set: |_, _| () },
};

/// The text and switch fields of an item. Add a new field at the end, because exports have their columns in this order.
pub const ITEM_FIELDS: &[ItemField] = &[
    ItemField {
        name: "sku",
        help: "Your code for the item, which no other item has",
        term: "sku",
        label: "SKU",
        is_plain: false,
        access: Access::Text { get: |item| item.sku.clone(), set: |patch, to| patch.sku = Some(to) },
        ..PLAIN
    },
    ItemField {
        name: "barcode",
        help: "The barcode, such as an EAN or ISBN",
        term: "barcode",
        label: "Barcode",
        is_plain: false,
        access: Access::Text { get: |item| item.barcode.clone(), set: |patch, to| patch.barcode = Some(to) },
        ..PLAIN
    },
    ItemField {
        name: "product",
        help: "The handle that all variants of one product share",
        term: "product",
        label: "Variant group",
        form: Form::Never,
        is_plain: false,
        access: Access::Text { get: |item| item.product.clone(), set: |patch, to| patch.product = Some(to) },
        ..PLAIN
    },
    ItemField {
        name: "source_id",
        help: "The item's id in the system that you import from",
        term: "source id",
        label: "Id in the other system",
        form: Form::Never,
        is_plain: false,
        access: Access::Text { get: |item| item.source_id.clone(), set: |patch, to| patch.source_id = Some(to) },
        ..PLAIN
    },
    ItemField {
        name: "on_sale",
        help: "Whether the item is listed, and can be bought",
        term: "on sale",
        label: "Active",
        hint: "If off, it is hidden from the shop.",
        is_plain: false,
        access: Access::Switch {
            get: |item| !item.off_sale,
            set: |patch, to| patch.on_sale = Some(to),
            when_changed: "no",
        },
        ..PLAIN
    },
    ItemField {
        name: "tracked",
        help: "Whether sales reduce the item's stock. An untracked item never runs out",
        term: "tracked",
        label: "Track stock",
        hint: "If off, it never runs out.",
        follows_parts: true,
        is_plain: false,
        access: Access::Switch {
            get: |item| !item.untracked,
            set: |patch, to| patch.tracked = Some(to),
            when_changed: "no: it never runs out",
        },
        ..PLAIN
    },
    ItemField {
        name: "requires_shipping",
        help: "With no, the item's units count as shipped when they are sold, as those of a gift card do",
        term: "shipping",
        label: "Needs shipping",
        hint: "Turn this off for gift cards and downloads.",
        form: Form::WithShipments,
        follows_parts: true,
        access: Access::Switch {
            get: |item| !item.no_shipping,
            set: |patch, to| patch.requires_shipping = Some(to),
            when_changed: "not required",
        },
        ..PLAIN
    },
    ItemField {
        name: "fee",
        help: "Whether the item is a fee, such as postage, and not goods. A fee is untracked, and needs no shipping",
        term: "fee",
        label: "Fee",
        hint: "For postage or a tip. A fee has no stock, needs no shipping, and counts as money but not as units.",
        follows_parts: true,
        is_ambiguous: true,
        access: Access::Switch { get: |item| item.fee, set: |patch, to| patch.fee = Some(to), when_changed: "yes" },
        ..PLAIN
    },
];

/// The fields whose columns an import copies as they are, without special rules.
pub fn plain_fields() -> impl Iterator<Item = &'static ItemField> {
    ITEM_FIELDS.iter().filter(|field| field.is_plain)
}

impl ItemField {
    /// Whether the field is a switch that is on in a new item.
    pub fn is_on_by_default(&self) -> bool {
        matches!(self.access, Access::Switch { get, .. } if get(&Profile::default()))
    }

    /// The field's value for display: its text, or a switch's `when_changed`. `None` if it has its default value.
    pub fn describe(&self, profile: &Profile) -> Option<Arc<str>> {
        match self.access {
            Access::Text { get, .. } => get(profile),
            Access::Switch { get, when_changed, .. } => {
                (get(profile) != self.is_on_by_default()).then(|| when_changed.into())
            }
        }
    }

    /// Sets this field in `patch` to its value in `after`, if that differs from its value in `before`.
    pub(crate) fn put_change(&self, before: &Profile, after: &Profile, patch: &mut ProfilePatch) {
        match self.access {
            Access::Text { get, set } if get(before) != get(after) => set(patch, get(after)),
            Access::Switch { get, set, .. } if get(before) != get(after) => set(patch, get(after)),
            _ => {}
        }
    }
}
