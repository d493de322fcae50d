//! The one way from pitlane's own types into JSON. The crate `pitlane-readers` is the way back.
//!
//! serde compiles a type's writer again for every format variant (`to_string`, `to_value`, pretty printing) and in
//! every crate that calls one. [`ToJson::to_json`] is not generic, so it is compiled once, in the crate of its type.
//! `documents.rs` lists the types of this crate that have it.

mod indent;
pub mod pairs;

pub use indent::indent_json;
pub use serde_json::Error as JsonError;
use serde_json::Value;

/// A type that is written as JSON. Implement it with [`impl_to_json`](crate::impl_to_json).
pub trait ToJson {
    /// Returns compact JSON.
    ///
    /// # Errors
    /// The value holds something that JSON cannot express, such as a path that is not UTF-8.
    fn to_json(&self) -> Result<String, JsonError>;

    /// Returns the value for use inside `json!`, or null if it cannot be written.
    fn to_json_value(&self) -> Value {
        self.to_json().and_then(|json| json.parse()).unwrap_or_default()
    }
}

impl<T: ToJson + ?Sized> ToJson for &T {
    fn to_json(&self) -> Result<String, JsonError> {
        T::to_json(self)
    }
}

impl<T: ToJson> ToJson for [T] {
    fn to_json(&self) -> Result<String, JsonError> {
        let mut json = String::from("[");
        for (index, item) in self.iter().enumerate() {
            if index > 0 {
                json.push(',');
            }
            json.push_str(&item.to_json()?);
        }
        json.push(']');
        Ok(json)
    }
}

impl<T: ToJson> ToJson for Vec<T> {
    fn to_json(&self) -> Result<String, JsonError> {
        self.as_slice().to_json()
    }
}

/// Implements [`ToJson`] for types that implement `Serialize`.
#[macro_export]
macro_rules! impl_to_json {
    ($($document:ty),+ $(,)?) => {$(
        impl $crate::json::ToJson for $document {
            fn to_json(&self) -> Result<String, $crate::json::JsonError> {
                ::serde_json::to_string(self)
            }
        }
    )+};
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_list_is_written_as_serde_writes_it() {
        for list in [vec![], vec![json!(1)], vec![json!({"a": [1]}), json!("b,"), json!(null)]] {
            assert_eq!(list.to_json().expect("JSON"), Value::from(list).to_string());
        }
    }
}
