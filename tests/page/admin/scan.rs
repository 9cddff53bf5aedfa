//! The scan screen.
