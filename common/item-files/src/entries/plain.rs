//! Reads the item fields whose cells are copied as they are, without special rules.

use super::{Entry, Reader};
use crate::{Access, mapping::field::Field, messages::bad_rows::RowError, plain_fields, reading::table::Line};

impl Reader<'_> {
    /// Reads the [`plain_fields`] of a row. An empty cell removes a text, but leaves a switch unchanged.
    pub(super) fn read_plain_fields(&self, line: &Line, entry: &mut Entry) -> Result<(), RowError> {
        // WooCommerce has no column for shipping. It gives the type `virtual` to products that need none.
        if self.mapping.text(line, Field::Type).split(',').any(|name| name.trim() == "virtual") {
            entry.profile.requires_shipping = Some(false);
        }
        for field in plain_fields().filter(|field| self.mapping.has(Field::Plain(field.name))) {
            let column = Field::Plain(field.name);
            match field.access {
                Access::Text { set, .. } => set(&mut entry.profile, self.identifier(line, column)?),
                Access::Switch { set, .. } => {
                    self.flag(line, column)?.into_iter().for_each(|is_on| set(&mut entry.profile, is_on))
                }
            }
        }
        Ok(())
    }
}
