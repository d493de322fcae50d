//! Reads the template of `message!` at compile time. `src/model/message` explains the syntax.

use proc_macro2::{Ident, TokenStream, TokenTree};
use quote::quote;
use syn::parse::ParseStream;
use syn::{Error, LitStr, Result};

const COMMAND_START: &str = "[pitlane ";
const SHELL_COMMAND_START: &str = "[$ ";

pub(crate) fn expand(input: ParseStream) -> Result<TokenStream> {
    let model: TokenTree = input.parse()?;
    let literal: LitStr = input.parse()?;
    let arguments = input.parse::<TokenStream>()?.into_iter();
    let mut template = Template { module: quote!(#model::message), literal, arguments };
    let parts = template.expand_parts()?;
    if let Some(unused) = template.arguments.next() {
        return Err(Error::new(unused.span(), "the template has no {} for this argument"));
    }
    let module = template.module;
    Ok(quote!(#module::Message::from_parts([#(#parts),*])))
}

struct Template {
    module: TokenStream,
    literal: LitStr,
    /// The positional arguments that no placeholder has taken yet.
    arguments: proc_macro2::token_stream::IntoIter,
}

enum Piece {
    Text(String),
    /// `format` is what follows the name: nothing, `..`, `:stored`, or a colon and a format of `std::fmt`.
    Argument {
        value: TokenStream,
        format: String,
    },
}

impl Template {
    /// One expression of the type `Message` for each part.
    fn expand_parts(&mut self) -> Result<Vec<TokenStream>> {
        let module = self.module.clone();
        let text = self.literal.value();
        let mut rest = text.as_str();
        let mut parts = Vec::new();
        loop {
            let starts = [COMMAND_START, SHELL_COMMAND_START].into_iter().filter_map(|start| rest.find(start));
            let (prose, marked) = rest.split_at(starts.min().unwrap_or(rest.len()));
            for piece in self.split_into_pieces(prose)? {
                parts.push(self.expand_piece(piece));
            }
            if marked.is_empty() {
                return Ok(parts);
            }
            let (command, after) = marked.split_once(']').ok_or_else(|| self.error("a command lacks its ]"))?;
            parts.push(match command.strip_prefix(COMMAND_START) {
                Some(words) => self.expand_command(words)?,
                None => {
                    let pieces = self.split_into_pieces(&command[SHELL_COMMAND_START.len()..])?;
                    let text = self.concatenate(pieces);
                    quote!(#module::Message::from_shell_command(#text))
                }
            });
            rest = after;
        }
    }

    fn expand_piece(&self, piece: Piece) -> TokenStream {
        let module = &self.module;
        match piece {
            Piece::Text(text) => quote!(#module::Message::from(#text)),
            Piece::Argument { value, format } if format.is_empty() => {
                quote!(#module::Argument::new(&#value).to_message_part())
            }
            Piece::Argument { value, format } if format == ":stored" => {
                quote!(#module::Message::from_stored(&::std::string::ToString::to_string(&#value)))
            }
            formatted => {
                let text = self.concatenate(vec![formatted]);
                quote!(#module::Message::from(#text))
            }
        }
    }

    fn expand_command(&mut self, words: &str) -> Result<TokenStream> {
        let module = self.module.clone();
        let mut command = quote!(#module::SuggestedCommand::default());
        for word in words.split_whitespace() {
            let pieces = self.split_into_pieces(word)?;
            command.extend(match pieces.as_slice() {
                [Piece::Text(word)] => quote!(.with_words(&[#word])),
                [Piece::Argument { value, format }] if format == ".." => quote!(.with_words(&#value[..])),
                _ => {
                    let text = self.concatenate(pieces);
                    quote!(.with_value(#text))
                }
            });
        }
        Ok(quote!(#module::Message::from(#command)))
    }

    /// An expression of the type `String`.
    fn concatenate(&self, pieces: Vec<Piece>) -> TokenStream {
        let texts = pieces.into_iter().map(|piece| match piece {
            Piece::Text(text) => quote!(::std::string::String::from(#text)),
            Piece::Argument { value, format } => {
                let pattern = format!("{{{format}}}");
                let width = format.strip_suffix('$').map(|name| name.trim_start_matches([':', '<', '>', '^']));
                let width = width.map(|name| self.variable(name)).into_iter();
                quote!(::std::format!(#pattern, #value #(, #width = #width)*))
            }
        });
        quote!([#(#texts),*].concat())
    }

    fn split_into_pieces(&mut self, mut rest: &str) -> Result<Vec<Piece>> {
        let mut pieces = Vec::new();
        let mut text = String::new();
        while let Some(next) = rest.chars().next() {
            if rest.starts_with("{{") || rest.starts_with("}}") {
                text.push(next);
                rest = &rest[2..];
            } else if next == '{' {
                let (placeholder, after) = rest[1..].split_once('}').ok_or_else(|| self.error("a { lacks its }"))?;
                pieces.push(Piece::Text(std::mem::take(&mut text)));
                pieces.push(self.read_placeholder(placeholder)?);
                rest = after;
            } else {
                text.push(next);
                rest = &rest[next.len_utf8()..];
            }
        }
        pieces.push(Piece::Text(text));
        pieces.retain(|piece| !matches!(piece, Piece::Text(text) if text.is_empty()));
        Ok(pieces)
    }

    fn read_placeholder(&mut self, placeholder: &str) -> Result<Piece> {
        let (name, format) = placeholder.split_at(placeholder.find([':', '.']).unwrap_or(placeholder.len()));
        let value = if name.is_empty() {
            self.arguments.next().ok_or_else(|| self.error("a {} has no argument"))?
        } else if name.starts_with(|first: char| first.is_ascii_digit()) {
            return Err(self.error("arguments cannot be numbered; use a variable"));
        } else {
            self.variable(name).into()
        };
        Ok(Piece::Argument { value: value.into(), format: format.to_owned() })
    }

    /// The variable of this name where the template is written.
    fn variable(&self, name: &str) -> Ident {
        Ident::new(name, self.literal.span())
    }

    fn error(&self, text: &str) -> Error {
        Error::new(self.literal.span(), text)
    }
}
