//! An item's profile: the fields that identify and describe the item, shared by all requests that write items.

use std::fmt;

use catalog_model::v2::NamedTexts;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{MapAccess, Visitor},
};

/// Declares a request struct, and appends the profile fields (SKU, options, attributes and so on). This is a macro
/// because `#[serde(flatten)]` would accept unknown fields.
macro_rules! with_profile {
    ($(#[$($attribute:tt)*])* pub struct $name:ident { $($fields:tt)* }) => {
        $(#[$($attribute)*])*
        pub struct $name {
            $($fields)*
            /// The stock keeping unit (SKU): your own code for the item. It is unique among all items.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<schema::Identifier>)]
            pub sku: Option<Option<String>>,
            /// A barcode, such as an EAN or ISBN. Several items may have the same barcode.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<schema::Identifier>)]
            pub barcode: Option<Option<String>>,
            /// The handle that the variants of a product share.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<schema::Identifier>)]
            pub product: Option<Option<String>>,
            /// The item's id in the system from which it was imported. It is unique among all items.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<schema::Identifier>)]
            pub source_id: Option<Option<String>>,
            /// The options that distinguish this variant from the product's other variants, such as size. Replaces all
            /// of the item's options.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<schema::Options>)]
            pub options: Option<Option<Options>>,
            /// Custom text fields, merged by name with the item's existing attributes. Null removes an attribute. An
            /// item has at most 100 attributes, of 4 KiB in total.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<BTreeMap<String, Option<String>>>)]
            pub attributes: Option<Option<BTreeMap<String, Option<String>>>>,
            /// If false, the item never runs out: sales, holds and returns do not change its `quantity`.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub tracked: Option<bool>,
            /// If false, the item cannot be ordered or held, and lists omit it by default.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub on_sale: Option<bool>,
            /// If false, the item's units count as shipped as soon as they are sold, as for a gift card.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub requires_shipping: Option<bool>,
            /// If true, the item is a fee, such as postage, in new orders and holds. That also turns `tracked` and
            /// `requires_shipping` off.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub fee: Option<bool>,
            /// When the item's sale opens. Until then, customers can only join its waiting list. Null opens the sale
            /// now.
            #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
            #[schema(value_type = Option<String>, format = DateTime)]
            pub opens_at: Option<Option<Time>>,
            /// Makes the item a kit, and replaces all of its parts. An empty list or null turns a kit into an ordinary
            /// item with no stock.
            #[serde(default, deserialize_with = "crate::object::objects_or_empty")]
            #[serde(skip_serializing_if = "Option::is_none")]
            #[schema(max_items = 30)]
            pub parts: Option<Vec<super::NewPart>>,
        }

        impl $name {
            /// Sets the profile fields from `patch`. A request cannot both clear all attributes and set some, so if
            /// `patch` does both, the attributes are only set.
            #[must_use]
            pub fn with_profile(self, patch: &ProfilePatch) -> Self {
                let text = |text: &Option<Arc<str>>| text.as_deref().map(String::from);
                let named: BTreeMap<_, _> = patch.attributes.iter().map(|(name, to)| (name.to_string(), text(to))).collect();
                Self {
                    sku: patch.sku.as_ref().map(text),
                    barcode: patch.barcode.as_ref().map(text),
                    product: patch.product.as_ref().map(text),
                    source_id: patch.source_id.as_ref().map(text),
                    options: patch.options.as_ref().map(|options| Some(options.into())),
                    attributes: if named.is_empty() { patch.clear_attributes.then_some(None) } else { Some(Some(named)) },
                    tracked: patch.tracked,
                    on_sale: patch.on_sale,
                    requires_shipping: patch.requires_shipping,
                    fee: patch.fee,
                    opens_at: patch.opens_at_ms.map(|at| at.map(Time)),
                    parts: patch.parts.as_ref().map(|parts| parts.iter().map(Into::into).collect()),
                    ..self
                }
            }

            /// Converts the request's profile fields to a `ProfilePatch`, without validating them.
            pub fn profile(&self) -> ProfilePatch {
                let text = |text: &Option<String>| text.as_deref().map(Arc::from);
                let attributes = self.attributes.iter().flatten().flatten();
                let mut patch = ProfilePatch::default();
                patch.sku = self.sku.as_ref().map(text);
                patch.barcode = self.barcode.as_ref().map(text);
                patch.product = self.product.as_ref().map(text);
                patch.source_id = self.source_id.as_ref().map(text);
                patch.options = self.options.as_ref().map(|to| to.as_ref().map(Options::to_texts).unwrap_or_default());
                patch.attributes = attributes.map(|(name, to)| (name.as_str().into(), text(to))).collect();
                patch.clear_attributes = self.attributes == Some(None);
                patch.tracked = self.tracked;
                patch.on_sale = self.on_sale;
                patch.requires_shipping = self.requires_shipping;
                patch.fee = self.fee;
                patch.opens_at_ms = self.opens_at.map(|at| at.map(|Time(ms)| ms));
                patch.parts = self.parts.as_ref().map(|parts| parts.iter().map(Into::into).collect());
                patch
            }
        }
    };
}
pub(super) use with_profile;

/// The options of a variant: a JSON object whose order matters, also for equality.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options(pub Vec<(String, String)>);

impl Options {
    /// Whether there are no options.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Appends the option values to `title`, as in `Shirt - Blue / M`, unless the title already ends with them.
    pub fn added_to(&self, title: &str) -> String {
        let values: Vec<&str> = self.0.iter().map(|(_, value)| value.as_str()).collect();
        let ends_with_them = |separator| title.ends_with(&format!(" {}", values.join(separator)));
        if values.is_empty() || [" / ", ", "].into_iter().any(ends_with_them) {
            return title.to_owned();
        }
        format!("{title} - {}", values.join(" / "))
    }

    pub(super) fn to_texts(&self) -> NamedTexts {
        self.0.iter().map(|(name, value)| (name.as_str().into(), value.as_str().into())).collect()
    }
}

impl From<&NamedTexts> for Options {
    fn from(texts: &NamedTexts) -> Self {
        Self(texts.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect())
    }
}

impl Serialize for Options {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for Options {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(OptionsVisitor)
    }
}

struct OptionsVisitor;

impl<'de> Visitor<'de> for OptionsVisitor {
    type Value = Options;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object of strings")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Options, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect::<Result<_, _>>().map(Options)
    }
}
