//! The texts and switches of an item, as files, catalogctl and the forms of the page know them. A new one needs only
//! its row here.

use std::sync::Arc;

use catalog_model::v2::{Profile, ProfilePatch};

/// A field of a [`Profile`] that is one text or one switch.
#[derive(Debug)]
pub struct ItemField {
    /// In JSON, as a column, and with hyphens as an option.
    pub name: &'static str,
    /// In `--help`.
    pub help: &'static str,
    /// In `catalogctl show`: at most nine characters.
    pub term: &'static str,
    /// In a form, with the hint below it.
    pub label: &'static str,
    pub hint: &'static str,
    pub form: Form,
    /// Whether a kit takes it from its parts, and so cannot be given one.
    pub follows_parts: bool,
    /// Whether its column means just what it says. The others have rules of their own in `entries`, as keys do.
    pub is_plain: bool,
    pub access: Access,
}

/// When the forms of an item offer a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    Always,
    WithShipments,
    Never,
}

#[derive(Debug)]
pub enum Access {
    /// At most `MAX_IDENTIFIER` bytes, and absent by default.
    Text { get: fn(&Profile) -> Option<Arc<str>>, set: fn(&mut ProfilePatch, Option<Arc<str>>) },
    /// On by default.
    Switch { get: fn(&Profile) -> bool, set: fn(&mut ProfilePatch, bool), when_off: &'static str },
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
    access: Access::Text { get: |_| None, set: |_, _| () },
};

/// A new field goes at the end, because exports have their columns in this order.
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
            when_off: "no",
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
            when_off: "no: it never runs out",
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
            when_off: "not required",
        },
        ..PLAIN
    },
];

/// The fields whose columns need no rule.
pub fn plain_fields() -> impl Iterator<Item = &'static ItemField> {
    ITEM_FIELDS.iter().filter(|field| field.is_plain)
}

impl ItemField {
    /// Its text, or what a switch that is off means. `None` at its default.
    pub fn describe(&self, profile: &Profile) -> Option<Arc<str>> {
        match self.access {
            Access::Text { get, .. } => get(profile),
            Access::Switch { get, when_off, .. } => (!get(profile)).then(|| when_off.into()),
        }
    }

    /// Puts its value `after` a change into a patch, if it was another `before`.
    pub(crate) fn put_change(&self, before: &Profile, after: &Profile, patch: &mut ProfilePatch) {
        match self.access {
            Access::Text { get, set } if get(before) != get(after) => set(patch, get(after)),
            Access::Switch { get, set, .. } if get(before) != get(after) => set(patch, get(after)),
            _ => {}
        }
    }
}
