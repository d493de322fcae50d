//! The model's macros. `src/model/message` explains the syntax of `message!`, and `src/model/wait/reason.rs` that of
//! `derive(Reason)`.

mod message;
mod reason;

use proc_macro::TokenStream;
use syn::Error;
use syn::parse::Parser as _;

/// Takes the model's path, the template, and each argument in parentheses.
#[proc_macro]
pub fn expand_message(input: TokenStream) -> TokenStream {
    message::expand.parse(input).unwrap_or_else(Error::into_compile_error).into()
}

/// Implements `Reason`, `ToMessage` and `Display` for an enum of waits. It works only inside the model.
#[proc_macro_derive(Reason, attributes(says, remedy, prevents, wait))]
pub fn derive_reason(input: TokenStream) -> TokenStream {
    syn::parse(input).and_then(reason::expand).unwrap_or_else(Error::into_compile_error).into()
}
