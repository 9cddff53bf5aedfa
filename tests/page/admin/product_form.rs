//! The product form.
