//! The one way from JSON into pitlane's own types.
//!
//! serde compiles a type's reader in every crate that calls it. [`FromJson::from_json`] is not generic, so the readers
//! of the model are compiled once, here. They are more code than the model itself. In a crate of their own they are
//! built beside `decide`, and need not be optimised when the model is.

mod documents;

pub use serde_json::Error as JsonError;

/// A type that is read from JSON. Implement it with [`impl_from_json`].
pub trait FromJson: Sized {
    /// Parses a JSON document.
    ///
    /// # Errors
    /// The text is not JSON, or does not match the type. The error has the line and column.
    fn from_json(json: &[u8]) -> Result<Self, JsonError>;
}

/// Implements [`FromJson`] for types that implement `Deserialize`.
#[macro_export]
macro_rules! impl_from_json {
    ($($document:ty),+ $(,)?) => {$(
        impl $crate::FromJson for $document {
            fn from_json(json: &[u8]) -> Result<Self, $crate::JsonError> {
                ::serde_json::from_slice(json)
            }
        }
    )+};
}
