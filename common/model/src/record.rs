//! Records: structs whose encoding can gain fields without breaking compatibility.
//!
//! A record is encoded with bincode: its required fields, then a count, then each optional field that differs from its
//! default, as a tag and its length-prefixed bytes. So adding an optional field changes the bytes of no existing value.
//! Row hashes and idempotency fingerprints depend on those bytes. [`record!`](crate::record!) declares a record.

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{DeserializeOwned, DeserializeSeed, Error, IgnoredAny, MapAccess, SeqAccess},
    ser::SerializeTuple,
};

use crate::encoding::{decode, encode_with_room};

/// Where a record is used: in a request, a response or a stored row. This decides how a reader treats an unknown field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A record in a command or a query. An unknown field is an error, because ignoring it would change the meaning of
    /// the request.
    Request,
    /// A record in a response. The reader skips unknown fields.
    Response,
    /// A record at the end of a stored value. An unknown field is an error. If no optional field is set, the field
    /// count is omitted too, so a plain struct that an earlier release stored is a valid record.
    Row,
}

/// The encoded optional fields of one record, in ascending order of their tags.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct Fields(Vec<(u8, bytes::Bytes)>);

/// Like [`Fields`], for a record that is being encoded. Turning its buffers into `Bytes` would cost an allocation each.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct NewFields(Vec<(u8, FieldBytes)>);

#[derive(Debug)]
struct FieldBytes(Vec<u8>);

impl Serialize for FieldBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl NewFields {
    pub fn put<T: Serialize + Default + PartialEq>(&mut self, tag: u8, value: &T) {
        if *value != T::default() {
            self.0.push((tag, FieldBytes(encode_with_room(value, 32))));
        }
    }

    pub fn write<S: SerializeTuple>(&self, kind: Kind, out: &mut S) -> Result<(), S::Error> {
        if kind == Kind::Row && self.0.is_empty() {
            return Ok(());
        }
        out.serialize_element(&(self.0.len() as u8))?;
        self.0.iter().try_for_each(|field| out.serialize_element(field))
    }
}

// The field counts are newtypes so that the fuzzer's value generator can recognize them by name.
#[derive(Deserialize)]
struct FieldCount(u8);
#[derive(Deserialize)]
struct RowFieldCount(u8);

/// Passes the name of a record's next field to the fuzzer's value generator.
struct FieldName(&'static str);

impl<'de> DeserializeSeed<'de> for FieldName {
    type Value = IgnoredAny;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<IgnoredAny, D::Error> {
        deserializer.deserialize_unit_struct(self.0, IgnoredAny)
    }
}

impl Fields {
    /// The tuple length to declare to serde when a record is encoded. It is only an upper bound, because bincode writes
    /// no length for a tuple.
    pub const MAX_ELEMENTS: usize = 512;

    pub fn read<'de, A: SeqAccess<'de>>(kind: Kind, input: &mut A) -> Result<Self, A::Error> {
        let count = match kind {
            Kind::Request | Kind::Response => Self::required::<FieldCount, A>(input)?.0,
            Kind::Row => match Self::required(input) {
                Ok(RowFieldCount(0)) => return Err(Error::custom("a row ends in an empty list of fields")),
                Ok(RowFieldCount(count)) => count,
                // Reading the one-byte count fails only at the end of the value, which means that the row has no
                // optional fields.
                Err(_) => 0,
            },
        };
        if count == 0 {
            return Ok(Self::default());
        }
        let fields = Self((0..count).map(|_| Self::required(input)).collect::<Result<_, _>>()?);
        if !fields.0.is_sorted_by(|(a, _), (b, _)| a < b) {
            return Err(Error::custom("a record has a field twice, or out of order"));
        }
        Ok(fields)
    }

    pub fn required<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(input: &mut A) -> Result<T, A::Error> {
        input.next_element()?.ok_or_else(|| Error::custom("a record ends early"))
    }

    pub fn named<'de, T: Deserialize<'de>, A: MapAccess<'de>>(
        input: &mut A,
        name: &'static str,
    ) -> Result<T, A::Error> {
        input.next_key_seed(FieldName(name))?.ok_or_else(|| Error::missing_field(name))?;
        input.next_value()
    }

    /// Removes and decodes the optional field `tag`, or returns its default. The check for no fields is inlined,
    /// because most records have no optional field set.
    #[inline]
    pub fn take<T: DeserializeOwned + Default, E: Error>(&mut self, tag: u8) -> Result<T, E> {
        if self.0.is_empty() { Ok(T::default()) } else { self.find(tag) }
    }

    #[inline(never)]
    fn find<T: DeserializeOwned + Default, E: Error>(&mut self, tag: u8) -> Result<T, E> {
        match self.0.iter().position(|(found, _)| *found == tag) {
            Some(at) => decode(&self.0.remove(at).1).map_err(E::custom),
            None => Ok(T::default()),
        }
    }

    pub fn finish<E: Error>(&mut self, kind: Kind, record: &str) -> Result<(), E> {
        match self.0.pop() {
            Some((tag, _)) if kind != Kind::Response => {
                Err(E::custom(format!("{record} has field {tag}, which this version does not know")))
            }
            _ => Ok(()),
        }
    }

    pub const fn ascend(tags: &[u8]) -> bool {
        let mut at = 1;
        while at < tags.len() && tags[at - 1] < tags[at] {
            at += 1;
        }
        at >= tags.len()
    }
}

/// Declares a [record](mod@crate::record): a struct that can gain optional fields. Generates `new`, `min_level` and the
/// encoding for the given [`Kind`].
///
/// The required fields never change once released. A new field goes at the end of `optional`, with the next tag and the
/// feature level that introduces it.
#[macro_export]
macro_rules! record {
    (
        $(#[$meta:meta])*
        $vis:vis struct $name:ident: $kind:ident { $($(#[$doc:meta])* $field:ident: $type:ty,)* }
        optional { $($(#[$optional_doc:meta])* $optional:ident: $optional_type:ty = (tag $tag:literal, level $level:literal),)* }
    ) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        $vis struct $name {
            $($(#[$doc])* pub $field: $type,)*
            $($(#[$optional_doc])* pub $optional: $optional_type,)*
        }

        const _: () = {
            use $crate::record::{Fields, Kind, NewFields};
            assert!(Fields::ascend(&[$($tag),*]), "tags must ascend");

            impl $name {
                /// Creates the record from its required fields. The optional fields get their defaults.
                #[allow(clippy::too_many_arguments, reason = "one for each required field")]
                pub fn new($($field: $type),*) -> Self {
                    Self { $($field,)* $($optional: Default::default(),)* }
                }

                /// The lowest feature level that supports all optional fields that are set; 0 if none is set.
                pub fn min_level(&self) -> u8 {
                    let levels = [0, $(if self.$optional == <$optional_type>::default() { 0 } else { $level }),*];
                    levels.into_iter().fold(0, u8::max)
                }

                fn optional_fields(&self, _fields: &mut NewFields) {
                    $(_fields.put($tag, &self.$optional);)*
                }
            }

            impl serde::Serialize for $name {
                fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                    use serde::ser::SerializeTuple;
                    let mut out = serializer.serialize_tuple(Fields::MAX_ELEMENTS)?;
                    $(out.serialize_element(&self.$field)?;)*
                    let mut fields = NewFields::default();
                    self.optional_fields(&mut fields);
                    fields.write(Kind::$kind, &mut out)?;
                    out.end()
                }
            }

            struct RecordVisitor;

            impl<'de> serde::de::Visitor<'de> for RecordVisitor {
                type Value = $name;

                fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    formatter.write_str(stringify!($name))
                }

                fn visit_seq<A: serde::de::SeqAccess<'de>>(self, mut input: A) -> Result<$name, A::Error> {
                    $(let $field = Fields::required(&mut input)?;)*
                    let mut fields = Fields::read(Kind::$kind, &mut input)?;
                    $(let $optional = fields.take::<_, A::Error>($tag)?;)*
                    fields.finish::<A::Error>(Kind::$kind, stringify!($name))?;
                    Ok($name { $($field,)* $($optional,)* })
                }

                // No real decoder calls `visit_map`. It lists the fields for `tests/tools/fuzzing`, so that the fuzz
                // tests cover a new field automatically.
                #[allow(unused_mut, unused_variables, reason = "a record may have no fields yet")]
                fn visit_map<A: serde::de::MapAccess<'de>>(self, mut input: A) -> Result<$name, A::Error> {
                    Ok($name {
                        $($field: Fields::named(&mut input, stringify!($field))?,)*
                        $($optional: Fields::named(&mut input, stringify!($optional))?,)*
                    })
                }
            }

            impl<'de> serde::Deserialize<'de> for $name {
                fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                    deserializer.deserialize_tuple(Fields::MAX_ELEMENTS, RecordVisitor)
                }
            }
        };
    };
}

#[cfg(test)]
mod tests {
    use crate::encoding::{decode, encode};

    macro_rules! two_versions {
        ($kind:ident) => {
            record! { struct Old: $kind { id: u64, } optional { flag: bool = (tag 1, level 6), } }
            record! {
                struct Later: $kind { id: u64, }
                optional { flag: bool = (tag 1, level 6), text: String = (tag 2, level 7), }
            }
            for flag in [false, true] {
                let (old, new) = (Old { flag, ..Old::new(9) }, Later { flag, ..Later::new(9) });
                assert_eq!((encode(&old), old.min_level()), (encode(&new), new.min_level()));
                assert_eq!(decode::<Later>(&encode(&old)).unwrap(), new);
            }
        };
    }

    #[test]
    fn a_request_with_an_unknown_field_is_refused() {
        two_versions!(Request);
        let new = Later { text: "a".into(), ..Later::new(9) };
        assert_eq!((encode(&new), new.min_level()), (vec![9, 1, 2, 2, 1, b'a'], 7));
        assert!(decode::<Old>(&encode(&new)).unwrap_err().to_string().contains("Old has field 2"));
    }

    #[test]
    fn a_response_with_an_unknown_field_is_read_without_it() {
        two_versions!(Response);
        let list = vec![Later { id: 1, flag: true, text: "a".into() }, Later::new(2)];
        assert_eq!(decode::<Vec<Old>>(&encode(&list)).unwrap(), [Old { id: 1, flag: true }, Old::new(2)]);
    }

    #[test]
    fn a_row_without_optional_fields_is_a_plain_struct() {
        two_versions!(Row);
        assert_eq!(encode(&Later::new(9)), encode(&9_u64));
        for damaged in [&[9, 0][..], &[9, 1], &[9, 1, 1, 1], &[9, 2, 1, 1, 1, 1, 1, 1], &[9, 1, 3, 1, 1]] {
            assert!(decode::<Later>(damaged).is_err(), "{damaged:?}");
        }
    }
}
