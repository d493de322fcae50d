//! Turns the attributes of each wait into one arm of each method of `Reason`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::parse::ParseStream;
use syn::{Attribute, Error, Expr, ExprLit, ItemEnum, Lit, LitStr, Result, Variant};

pub(crate) fn expand(subject: ItemEnum) -> Result<TokenStream> {
    let declarations = subject.variants.iter().map(Declaration::read).collect::<Result<Vec<_>>>()?;
    let match_on = |answer: fn(&Declaration) -> &TokenStream| {
        let patterns = subject.variants.iter().map(bind_all_fields);
        let answers = declarations.iter().map(answer);
        quote!(match self { #(#patterns => #answers,)* })
    };
    let says = match_on(|declaration| &declaration.says);
    let remedy = match_on(|declaration| &declaration.remedy);
    let prevents = match_on(|declaration| &declaration.prevents);
    let by = match_on(|declaration| &declaration.by);
    let obstacle = match_on(|declaration| &declaration.obstacle);
    let warning = match_on(|declaration| &declaration.warning);
    let key = match_on(|declaration| &declaration.key);
    let journaled = match_on(|declaration| &declaration.journaled);

    let name = &subject.ident;
    Ok(quote! {
        #[allow(unused_variables)]
        impl crate::message::ToMessage for #name {
            fn to_message(&self) -> crate::message::Message {
                #says
            }
        }

        crate::message::display_as_message!(#name);

        #[allow(unused_variables, unused_imports)]
        impl crate::wait::reason::Reason for #name {
            fn remedy(&self, case: crate::wait::reason::CaseArgument) -> crate::message::Message {
                #remedy
            }

            fn prevented_harm(&self) -> Option<&'static str> {
                #prevents
            }

            fn resolved_by(&self) -> crate::wait::ResolvedBy {
                use crate::wait::ResolvedBy::*;
                #by
            }

            fn obstacle_kind(&self) -> crate::wait::ObstacleKind {
                use crate::wait::ObstacleKind::*;
                #obstacle
            }

            fn warning_kind(&self) -> crate::wait::WarningKind {
                use crate::wait::WarningKind::*;
                #warning
            }

            fn key_suffix(&self) -> Option<String> {
                #key
            }

            fn is_journaled(&self) -> bool {
                #journaled
            }
        }
    })
}

fn bind_all_fields(variant: &Variant) -> TokenStream {
    let name = &variant.ident;
    let fields = variant.fields.iter().map(|field| &field.ident);
    quote!(Self::#name { #(#fields),* })
}

/// What one wait answers to each method, as an expression in which its fields are variables.
struct Declaration {
    says: TokenStream,
    remedy: TokenStream,
    prevents: TokenStream,
    by: TokenStream,
    obstacle: TokenStream,
    warning: TokenStream,
    key: TokenStream,
    journaled: TokenStream,
}

impl Declaration {
    fn read(variant: &Variant) -> Result<Self> {
        let find = |name: &str| variant.attrs.iter().find(|attribute| attribute.path().is_ident(name));
        let missing = |what: &str| Error::new(variant.ident.span(), format!("this wait needs {what}"));

        let says = find("says").ok_or_else(|| missing("#[says(\"what stands in the way\")]"))?;
        let remedy = find("remedy").ok_or_else(|| missing("#[remedy(\"what to do\")]"))?;
        let harm = find("prevents").map(Attribute::parse_args::<Expr>).transpose()?;
        let wait = find("wait").ok_or_else(|| missing("#[wait(by = …, obstacle = …, warning = …)]"))?;
        let settings = Settings::read(wait)?;
        let require = |value: Option<Expr>, what: &str| value.map(|value| quote!(#value)).ok_or_else(|| missing(what));

        Ok(Self {
            says: says.parse_args_with(expand_sentence)?,
            remedy: remedy.parse_args_with(expand_sentence)?,
            prevents: harm.map_or(quote!(None), |harm| quote!(Some(#harm))),
            by: require(settings.by, "`by`, a variant of ResolvedBy")?,
            obstacle: require(settings.obstacle, "`obstacle`, a variant of ObstacleKind")?,
            warning: require(settings.warning, "`warning`, a variant of WarningKind")?,
            key: settings.key.map_or(quote!(None), expand_key),
            journaled: settings.journaled.map_or(quote!(true), |journaled| quote!(#journaled)),
        })
    }
}

/// The contents of `#[wait(…)]`.
#[derive(Default)]
struct Settings {
    by: Option<Expr>,
    obstacle: Option<Expr>,
    warning: Option<Expr>,
    key: Option<Expr>,
    journaled: Option<Expr>,
}

impl Settings {
    fn read(attribute: &Attribute) -> Result<Self> {
        let mut settings = Self::default();
        attribute.parse_nested_meta(|entry| {
            let setting = match entry.path.require_ident()?.to_string().as_str() {
                "by" => &mut settings.by,
                "obstacle" => &mut settings.obstacle,
                "warning" => &mut settings.warning,
                "key" => &mut settings.key,
                "journaled" => &mut settings.journaled,
                _ => return Err(entry.error("expected by, obstacle, warning, key or journaled")),
            };
            *setting = Some(entry.value()?.parse()?);
            Ok(())
        })?;
        Ok(settings)
    }
}

/// A sentence is the arguments of `message!`, or an expression that converts into a `Message`.
fn expand_sentence(input: ParseStream) -> Result<TokenStream> {
    if input.peek(LitStr) {
        let arguments: TokenStream = input.parse()?;
        return Ok(quote!(crate::message::message!(#arguments)));
    }
    let value: Expr = input.parse()?;
    Ok(quote!(crate::message::Message::from(#value)))
}

/// A key is a template of `format!`, or an expression of the type `String` or `Option<String>`.
fn expand_key(key: Expr) -> TokenStream {
    match key {
        Expr::Lit(ExprLit { lit: Lit::Str(template), .. }) => quote!(Some(format!(#template))),
        value => quote!(Option::<String>::from(#value)),
    }
}
