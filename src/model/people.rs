//! Which logins belong to one person, for the journal and the two-person rule.
//!
//! A login is the name of a token or a certificate, or an account at an identity provider, written as
//! `proxmox:alice@pve` or `oidc:alice@example.org`. An administrator chooses the names of tokens and certificates, so
//! such a name stands for a person. An account could be anybody's until the configuration lists it.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ids::Person;

/// A system at which people have accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AccountProvider {
    Proxmox,
    Oidc,
}

impl AccountProvider {
    fn login_prefix(self) -> &'static str {
        match self {
            Self::Proxmox => "proxmox:",
            Self::Oidc => "oidc:",
        }
    }

    /// The login of an account at this provider.
    pub fn login_of(self, account: &str) -> String {
        format!("{}{account}", self.login_prefix())
    }

    /// The provider of `login`; `None` for the name of a token, a certificate or a person.
    pub fn of_login(login: &str) -> Option<Self> {
        let login = normalize_login(login);
        [Self::Proxmox, Self::Oidc].into_iter().find(|provider| login.starts_with(provider.login_prefix()))
    }
}

/// One person with their logins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListedPerson {
    /// The person's name in the journal. Tokens and certificates with this name belong to the person, too.
    #[schemars(length(min = 1, max = 100))]
    pub name: String,
    /// The person's logins, such as `proxmox:alice@pve`, `oidc:alice@example.org`, or the name of another token or
    /// certificate.
    #[schemars(length(min = 1))]
    pub logins: Vec<String>,
}

/// The people that the configuration lists.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct People(pub Vec<ListedPerson>);

/// Whether two logins belong to one person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersonMatch {
    Same,
    Different,
    /// One of them is an account that is not listed, and it may belong to the owner of the other.
    Unknown,
}

/// A set of accounts in which a person is assumed to have only one: a Proxmox realm, or the OpenID Connect provider.
type AccountDirectory = (AccountProvider, String);

impl People {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The name under which the journal records what `login` does.
    pub fn name_of(&self, login: &str) -> Person {
        Person::from(self.find_person(login).map_or(login, |person| person.name.as_str()))
    }

    /// Compares two names from the journal. Either may have been recorded before the configuration listed it.
    pub fn compare(&self, first: &Person, second: &Person) -> PersonMatch {
        let [first, second] = [first, second].map(|login| normalize_login(self.name_of(login.as_str()).as_str()));
        if first == second {
            return PersonMatch::Same;
        }
        let both_are_named = [&first, &second].iter().all(|name| AccountProvider::of_login(name).is_none());
        if both_are_named || !self.directories_of(&first).is_disjoint(&self.directories_of(&second)) {
            PersonMatch::Different
        } else {
            PersonMatch::Unknown
        }
    }

    fn find_person(&self, login: &str) -> Option<&ListedPerson> {
        let login = normalize_login(login);
        self.0.iter().find(|person| person.logins.iter().chain([&person.name]).any(|own| normalize_login(own) == login))
    }

    /// The directories in which the account of this person is known.
    fn directories_of(&self, name: &str) -> BTreeSet<AccountDirectory> {
        match self.find_person(name) {
            Some(person) => person.logins.iter().filter_map(|login| directory_of_login(login)).collect(),
            None => directory_of_login(name).into_iter().collect(),
        }
    }
}

fn directory_of_login(login: &str) -> Option<AccountDirectory> {
    // Administrators use this account besides their own.
    if normalize_login(login) == "proxmox:root@pam" {
        return None;
    }
    let provider = AccountProvider::of_login(login)?;
    let realm = match provider {
        AccountProvider::Proxmox => login.rsplit_once('@').map_or("", |(_, realm)| realm),
        AccountProvider::Oidc => "",
    };
    Some((provider, normalize_login(realm)))
}

/// The form in which logins are compared: letter case and surrounding spaces do not make another person.
pub fn normalize_login(login: &str) -> String {
    login.trim().to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::PersonMatch::{Different, Same, Unknown};
    use super::*;

    fn listed_people() -> People {
        let person = |name: &str, logins: &[&str]| ListedPerson {
            name: name.to_owned(),
            logins: logins.iter().map(ToString::to_string).collect(),
        };
        People(vec![
            person("alice", &["proxmox:alice@pve", "oidc:a@example.org", "laptop-7"]),
            person("bob", &["proxmox:bob@pam"]),
        ])
    }

    #[test]
    fn two_logins_are_different_people_only_if_that_is_known() {
        for (first, second, expected) in [
            ("alice", "proxmox:alice@pve", Same),
            ("oidc:A@example.org", "laptop-7", Same),
            ("carol", " Carol", Same),
            ("oidc:c@example.org", "oidc:C@example.org", Same),
            ("alice", "carol", Different),
            ("oidc:a@example.org", "proxmox:bob@pam", Different),
            ("oidc:c@example.org", "oidc:d@example.org", Different),
            ("proxmox:carol@pve", "proxmox:dave@pve", Different),
            ("alice", "oidc:c@example.org", Different),
            ("bob", "oidc:c@example.org", Unknown),
            ("alice", "proxmox:alice@pam", Unknown),
            ("carol", "proxmox:carol@pve", Unknown),
            ("proxmox:carol@pve", "proxmox:root@pam", Unknown),
            ("proxmox:carol@pam", "proxmox:root@pam", Unknown),
            ("bob", "proxmox:root@pam", Unknown),
            ("proxmox:carol@pve", "oidc:c@example.org", Unknown),
        ] {
            let first = Person::from(first);
            let second = Person::from(second);
            assert_eq!(listed_people().compare(&first, &second), expected, "{first} and {second}");
            assert_eq!(listed_people().compare(&second, &first), expected, "{second} and {first}");
        }
    }

    #[test]
    fn the_journal_names_the_person_or_else_the_login() {
        assert_eq!(listed_people().name_of("oidc:a@example.org").as_str(), "alice");
        assert_eq!(listed_people().name_of("oidc:c@example.org").as_str(), "oidc:c@example.org");
    }
}
