//! The compact form in which a replica keeps a [`Profile`] in memory. It is unpacked to be read or changed.

use std::sync::Arc;

use catalog_model::{Line, v2::Profile};

use super::packed_texts::PackedTexts;

/// A compact form of [`Profile`], with the same fields. Its identifiers share their strings with the indexes and with
/// orders.
#[derive(Debug)]
pub(crate) struct PackedProfile {
    pub sku: Option<Arc<str>>,
    pub barcode: Option<Arc<str>>,
    pub product: Option<Arc<str>>,
    pub source_id: Option<Arc<str>>,
    pub options: PackedTexts,
    pub attributes: PackedTexts,
    pub untracked: bool,
    pub off_sale: bool,
    pub no_shipping: bool,
    pub fee: bool,
    rare: Option<Box<Rare>>,
}

/// The profile fields that few items use. They are boxed to save memory for all other items.
#[derive(Debug, Default, PartialEq)]
struct Rare {
    opens_at_ms: Option<u64>,
    parts: Box<[Line]>,
}

impl PackedProfile {
    pub fn of(profile: &Profile) -> Self {
        let rare = Rare { opens_at_ms: profile.opens_at_ms, parts: profile.parts.clone() };
        let packed = Self {
            sku: profile.sku.clone(),
            barcode: profile.barcode.clone(),
            product: profile.product.clone(),
            source_id: profile.source_id.clone(),
            options: PackedTexts::of(&profile.options),
            attributes: PackedTexts::of(&profile.attributes),
            untracked: profile.untracked,
            off_sale: profile.off_sale,
            no_shipping: profile.no_shipping,
            fee: profile.fee,
            rare: (rare != Rare::default()).then(|| Box::new(rare)),
        };
        debug_assert_eq!(packed.unpack(), *profile, "a new field of a profile must be added here");
        packed
    }

    pub fn opens_at_ms(&self) -> Option<u64> {
        self.rare.as_ref()?.opens_at_ms
    }

    pub fn parts(&self) -> &[Line] {
        self.rare.as_ref().map_or(&[], |rare| &rare.parts)
    }

    pub fn unpack(&self) -> Profile {
        let mut profile = self.unpack_without_attributes();
        profile.attributes = self.attributes.unpack();
        profile
    }

    pub fn unpack_without_attributes(&self) -> Profile {
        let mut profile = Profile::default();
        profile.sku = self.sku.clone();
        profile.barcode = self.barcode.clone();
        profile.product = self.product.clone();
        profile.source_id = self.source_id.clone();
        profile.options = self.options.unpack();
        profile.untracked = self.untracked;
        profile.off_sale = self.off_sale;
        profile.no_shipping = self.no_shipping;
        profile.fee = self.fee;
        profile.opens_at_ms = self.opens_at_ms();
        profile.parts = self.parts().into();
        profile
    }
}
