//! Generates a value of any type. The type's own `Deserialize` asks for its parts, as it does with a decoder, so new
//! variants and fields are covered automatically.

use catalog_model::record::Fields;
use serde::{
    Deserializer,
    de::{
        DeserializeOwned, DeserializeSeed, EnumAccess, Error as _, MapAccess, SeqAccess, VariantAccess, Visitor,
        value::{Error, U8Deserializer, U32Deserializer},
    },
};

/// The names of the variants and fields that lead to a part, the outermost first.
pub type Path = [&'static str];

/// Decides the parts of a value.
pub trait Choices {
    fn number(&mut self, path: &Path) -> u64;
    fn id(&mut self, path: &Path) -> u128;
    fn text(&mut self, path: &Path) -> String;
    fn flag(&mut self, path: &Path) -> bool;
    fn length(&mut self, path: &Path) -> usize;
    fn variant(&mut self, path: &Path, names: &[&str]) -> usize;

    fn is_some(&mut self, path: &Path) -> bool {
        self.flag(path)
    }

    /// Whether a record gets its optional fields too.
    fn fills_records(&self) -> bool {
        true
    }
}

/// `None` if the type refuses what was chosen.
pub fn generate<T: DeserializeOwned>(choices: &mut dyn Choices) -> Option<T> {
    T::deserialize(&mut Maker { choices, path: Vec::new(), announced: "" }).ok()
}

/// A deserializer that makes up its input.
struct Maker<'a> {
    choices: &'a mut dyn Choices,
    path: Vec<&'static str>,
    /// The name that a record has given for its next field.
    announced: &'static str,
}

impl Maker<'_> {
    fn within<T>(&mut self, name: Option<&'static str>, make: impl FnOnce(&mut Self) -> T) -> T {
        let depth = self.path.len();
        self.path.extend(name);
        let made = make(self);
        self.path.truncate(depth);
        made
    }
}

macro_rules! numbers {
    ($($ask:ident => $give:ident as $number:ty),*) => {$(
        fn $ask<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$give(self.choices.number(&self.path) as $number)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Maker<'_> {
    type Error = Error;

    numbers! {
        deserialize_i8 => visit_i8 as i8, deserialize_i16 => visit_i16 as i16, deserialize_i32 => visit_i32 as i32,
        deserialize_i64 => visit_i64 as i64, deserialize_u8 => visit_u8 as u8, deserialize_u16 => visit_u16 as u16,
        deserialize_u32 => visit_u32 as u32, deserialize_u64 => visit_u64 as u64, deserialize_i128 => visit_i128 as i128
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_u128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_u128(self.choices.id(&self.path))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(self.choices.flag(&self.path))
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_string(self.choices.text(&self.path))
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_string(self.choices.text(&self.path))
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_byte_buf(self.choices.text(&self.path).into_bytes())
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_byte_buf(self.choices.text(&self.path).into_bytes())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.choices.is_some(&self.path) { visitor.visit_some(self) } else { visitor.visit_none() }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        self.announced = name;
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value, Error> {
        match name {
            // Encoded, the optional fields of a record are opaque bytes, which chance hardly ever gets right, so it
            // gets none.
            "FieldCount" => visitor.visit_newtype_struct(U8Deserializer::new(0)),
            "RowFieldCount" => Err(Error::custom("the row ends here")),
            _ => visitor.visit_newtype_struct(self),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let left = self.choices.length(&self.path);
        visitor.visit_seq(Several { maker: self, left, names: &[] })
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let left = self.choices.length(&self.path);
        visitor.visit_map(Several { maker: self, left, names: &[] })
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, left: usize, visitor: V) -> Result<V::Value, Error> {
        if left == Fields::MAX_ELEMENTS && self.choices.fills_records() {
            return visitor.visit_map(Several { maker: self, left, names: &[] });
        }
        visitor.visit_seq(Several { maker: self, left, names: if left == 2 { &["0", "1"] } else { &[] } })
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        left: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_tuple(left, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Several { maker: self, left: fields.len(), names: fields })
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let at = self.choices.variant(&self.path, variants);
        self.within(variants.get(at).copied(), |maker| visitor.visit_enum(Variant { maker, variant: at as u32 }))
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("a type that does not say what it is"))
    }

    serde::forward_to_deserialize_any! { f32 f64 char identifier ignored_any }
}

/// The elements of a list or the entries of a map.
struct Several<'a, 'b> {
    maker: &'a mut Maker<'b>,
    left: usize,
    /// The names of the remaining elements, if they have any.
    names: &'static [&'static str],
}

impl Several<'_, '_> {
    fn more(&mut self) -> bool {
        let more = self.left > 0;
        self.left = self.left.saturating_sub(1);
        more
    }
}

impl<'de> SeqAccess<'de> for Several<'_, '_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        let name = self.names.split_off_first().copied();
        if self.more() { self.maker.within(name, |maker| seed.deserialize(maker)).map(Some) } else { Ok(None) }
    }
}

impl<'de> MapAccess<'de> for Several<'_, '_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        if self.more() { seed.deserialize(&mut *self.maker).map(Some) } else { Ok(None) }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        let name = Some(std::mem::take(&mut self.maker.announced)).filter(|name| !name.is_empty());
        self.maker.within(name, |maker| seed.deserialize(maker))
    }
}

/// A variant of an enum.
struct Variant<'a, 'b> {
    maker: &'a mut Maker<'b>,
    variant: u32,
}

impl<'de> EnumAccess<'de> for Variant<'_, '_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        let which: U32Deserializer<Error> = serde::de::IntoDeserializer::into_deserializer(self.variant);
        Ok((seed.deserialize(which)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_, '_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self.maker)
    }

    fn tuple_variant<V: Visitor<'de>>(self, left: usize, visitor: V) -> Result<V::Value, Error> {
        self.maker.deserialize_tuple(left, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: &'static [&'static str], visitor: V) -> Result<V::Value, Error> {
        self.maker.deserialize_struct("", fields, visitor)
    }
}
