//! Scalars as Proxmox's Perl code writes them: the same value may arrive as a number, a string or a boolean.
//!
//! [`PerlBool`], [`PerlInt`] and [`PerlString`] reject what they cannot parse. [`PerlStat`] accepts any value, so that
//! one odd statistic does not make the whole response unreadable. Use it only for statistics that are never the sole
//! basis of a decision.

use std::{collections::BTreeMap, fmt, marker::PhantomData, ops::Deref};

use serde::{
    Deserialize, Deserializer,
    de::{Error, IgnoredAny, MapAccess, SeqAccess, Visitor},
};
use serde_json::Value;
use smol_str::SmolStr;

/// A boolean: `0`/`1`, `"0"`/`"1"`, `true`/`false`, or a word; Perl writes an empty string for false.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PerlBool(pub bool);

/// An integer, possibly in quotes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PerlInt(pub i64);

/// A string. Numbers are accepted too, because a guest named `123` arrives as a number.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PerlString<S = String>(pub S);

/// A [`PerlString`] that stores up to 23 bytes without allocating. It is for the responses that every turn reads, which
/// have several short strings for each guest and node.
pub type PerlShortString = PerlString<SmolStr>;

/// A finite number, or `None` for any other value.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct PerlStat(pub Option<f64>);

/// A list written as `a,b;c d` or as a JSON array.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PerlList(pub Vec<String>);

/// A JSON object as a map. Perl sometimes writes an empty object as `[]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PerlMap<T, K = String>(pub BTreeMap<K, T>);

impl<T, K> Default for PerlMap<T, K> {
    fn default() -> Self {
        PerlMap(BTreeMap::new())
    }
}

impl<S: Deref<Target = str>> Deref for PerlString<S> {
    type Target = str;
    fn deref(&self) -> &str {
        &self.0
    }
}

impl<T, K> Deref for PerlMap<T, K> {
    type Target = BTreeMap<K, T>;
    fn deref(&self) -> &BTreeMap<K, T> {
        &self.0
    }
}

impl<'de> Deserialize<'de> for PerlBool {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PerlBool, D::Error> {
        let flag = match Value::deserialize(d)? {
            Value::Bool(flag) => Some(flag),
            Value::Number(number) => number.as_i64().map(|n| n != 0),
            Value::String(text) => match text.trim().to_ascii_lowercase().as_str() {
                "1" | "true" | "yes" | "on" => Some(true),
                "0" | "false" | "no" | "off" | "" => Some(false),
                _ => None,
            },
            _ => None,
        };
        flag.map(PerlBool).ok_or_else(|| D::Error::custom("expected a boolean in any of Perl's spellings"))
    }
}

impl<'de> Deserialize<'de> for PerlInt {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PerlInt, D::Error> {
        // Above 2^53 a float cannot represent every integer exactly.
        let whole = |x: &f64| x.fract() == 0.0 && x.abs() < 9e15;
        let int = match Value::deserialize(d)? {
            Value::Bool(flag) => Some(i64::from(flag)),
            Value::Number(n) => n.as_i64().or_else(|| n.as_f64().filter(whole).map(|x| x as i64)),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        };
        int.map(PerlInt).ok_or_else(|| D::Error::custom("expected a whole number"))
    }
}

impl<'de, S: for<'a> From<&'a str>> Deserialize<'de> for PerlString<S> {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        d.deserialize_any(PerlStringVisitor(PhantomData)).map(PerlString)
    }
}

/// Builds a string directly from the response. Parsing into a [`Value`] first would cost an allocation for each string.
struct PerlStringVisitor<S>(PhantomData<S>);

impl<S: for<'a> From<&'a str>> Visitor<'_> for PerlStringVisitor<S> {
    type Value = S;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text")
    }
    fn visit_str<E: Error>(self, text: &str) -> Result<S, E> {
        Ok(S::from(text))
    }
    fn visit_bool<E: Error>(self, flag: bool) -> Result<S, E> {
        self.visit_u64(flag.into())
    }
    fn visit_u64<E: Error>(self, number: u64) -> Result<S, E> {
        self.visit_str(&number.to_string())
    }
    fn visit_i64<E: Error>(self, number: i64) -> Result<S, E> {
        self.visit_str(&number.to_string())
    }
    fn visit_f64<E: Error>(self, number: f64) -> Result<S, E> {
        // Format the number as JSON does, because that keeps the `.0` of a version such as `9.0`.
        self.visit_str(&Value::from(number).to_string())
    }
}

impl<'de> Deserialize<'de> for PerlStat {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PerlStat, D::Error> {
        let figure = match Value::deserialize(d)? {
            Value::Number(number) => number.as_f64(),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        };
        Ok(PerlStat(figure.filter(|x: &f64| x.is_finite())))
    }
}

impl<'de> Deserialize<'de> for PerlList {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<PerlList, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum ArrayOrString {
            Array(Vec<PerlString>),
            List(PerlString),
        }
        Ok(PerlList(match ArrayOrString::deserialize(d)? {
            ArrayOrString::Array(items) => items.into_iter().map(|t| t.0).collect(),
            ArrayOrString::List(text) => {
                let items = text.split([',', ';', ' ', '\t', '\n']).filter(|item| !item.is_empty());
                items.map(str::to_owned).collect()
            }
        }))
    }
}

impl<'de, T: Deserialize<'de>, K: Deserialize<'de> + Ord> Deserialize<'de> for PerlMap<T, K> {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        d.deserialize_any(PerlMapVisitor(PhantomData))
    }
}

struct PerlMapVisitor<T, K>(PhantomData<(T, K)>);

impl<'de, T: Deserialize<'de>, K: Deserialize<'de> + Ord> Visitor<'de> for PerlMapVisitor<T, K> {
    type Value = PerlMap<T, K>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut table = BTreeMap::new();
        while let Some((name, value)) = map.next_entry()? {
            table.insert(name, value);
        }
        Ok(PerlMap(table))
    }
    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Self::Value, A::Error> {
        match seq.next_element::<IgnoredAny>()? {
            None => Ok(PerlMap::default()),
            Some(_) => Err(A::Error::custom("expected an object, found a list with something in it")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_json<T: for<'de> Deserialize<'de>>(json: &str) -> Option<T> {
        serde_json::from_str(json).ok()
    }

    #[test]
    fn a_boolean_is_read_in_all_of_perls_spellings() {
        for yes in ["1", "\"1\"", "true", "\"true\"", "\"on\"", "2"] {
            assert_eq!(parse_json(yes), Some(PerlBool(true)), "{yes}");
        }
        for no in ["0", "\"0\"", "false", "\"\"", "\"off\""] {
            assert_eq!(parse_json(no), Some(PerlBool(false)), "{no}");
        }
        for nonsense in ["\"maybe\"", "null", "[]", "{}", "0.5"] {
            assert_eq!(parse_json::<PerlBool>(nonsense), None, "{nonsense}");
        }
    }

    #[test]
    fn an_integer_may_be_quoted_and_other_values_are_rejected() {
        assert_eq!(parse_json("\"3\""), Some(PerlInt(3)));
        assert_eq!(parse_json("3.0"), Some(PerlInt(3)));
        assert_eq!(parse_json::<PerlInt>("\"three\""), None);
        assert_eq!(parse_json::<PerlInt>("3.5"), None);
    }

    #[test]
    fn a_guest_name_may_be_a_number() {
        assert_eq!(parse_json("123"), Some(PerlString("123".to_owned())));
        assert_eq!(parse_json::<PerlString>("{}"), None);
    }

    #[test]
    fn a_short_string_reads_every_scalar_of_any_length() {
        let long = "a name that is longer than twenty-three bytes";
        let quoted = format!("\"{long}\"");
        for (json, text) in [("-7", "-7"), ("9.0", "9.0"), ("true", "1"), (r#""a\/b""#, "a/b"), (&quoted, long)] {
            assert_eq!(parse_json::<PerlShortString>(json).as_deref(), Some(text), "{json}");
        }
        for no_scalar in ["null", "[]", "{}"] {
            assert_eq!(parse_json::<PerlShortString>(no_scalar), None, "{no_scalar}");
        }
    }

    #[test]
    fn an_invalid_statistic_is_none_instead_of_an_error() {
        assert_eq!(parse_json("{\"x\":1}"), Some(PerlStat(None)));
        assert_eq!(parse_json("[1,[2]]"), Some(PerlStat(None)));
        assert_eq!(parse_json("true"), Some(PerlStat(None)));
        assert_eq!(parse_json("\"inf\""), Some(PerlStat(None)));
        assert_eq!(parse_json("\"5\""), Some(PerlStat(Some(5.0))));
    }

    #[test]
    fn an_empty_object_may_come_as_an_empty_list_but_not_as_a_full_one() {
        assert_eq!(parse_json("[]"), Some(PerlMap::<PerlInt>::default()));
        assert_eq!(parse_json::<PerlMap<PerlInt>>("[1]"), None);
        assert_eq!(parse_json::<PerlMap<PerlInt>>("null"), None);
    }

    #[test]
    fn a_list_may_be_an_array_or_a_text() {
        let both = PerlList(vec!["a".to_owned(), "b".to_owned()]);
        assert_eq!(parse_json("\"a,b\""), Some(both.clone()));
        assert_eq!(parse_json("\"a; b\""), Some(both.clone()));
        assert_eq!(parse_json("[\"a\",\"b\"]"), Some(both));
    }
}
