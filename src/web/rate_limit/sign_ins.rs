//! Slows down wrong sign-ins at identity providers, by address and by account.
//!
//! An attempt is counted before the provider is asked, so that attempts sent at the same time cannot exceed the limit.
//! From an address at which an account has signed in before, that account has a separate allowance. So guesses from
//! elsewhere, or at other accounts from behind the same proxy, do not lock its owner out.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use pitlane_model::locks::MutexExt;
use pitlane_model::people::normalize_login;
use pitlane_ports::SignInRefusal;

use super::{BucketRate, PeerAddress, RateLimiter, TokenBucket, WRONG_TOKEN_RATE};

/// Five wrong attempts at once, then one a minute.
const ACCOUNT_RATE: BucketRate = BucketRate { burst: 5.0, per_sec: 1.0 / 60.0 };
/// Anybody can begin a sign-in on the provider's pages, and each one makes pitlane call the provider.
const REDIRECT_RATE: BucketRate = BucketRate { burst: 30.0, per_sec: 1.0 };
const FAMILIAR_FOR: Duration = Duration::from_secs(30 * 24 * 3600);
/// The most allowances tracked. While all are partly used, attempts that need a new one are refused: forgetting one
/// would let its guesses begin again.
const ALLOWANCES_MAX: usize = 16_384;
/// Proxmox's limit on the length of a user ID.
const NAME_CHARS_MAX: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Allowance {
    Address(PeerAddress),
    Redirects(PeerAddress),
    /// A user name without its realm, because there are several ways to spell the realm.
    Account(String),
    /// A user name and a realm exactly as they were typed in a successful sign-in.
    AccountAtFamiliarAddress(String, PeerAddress),
}

impl Allowance {
    fn rate(&self) -> BucketRate {
        match self {
            Self::Address(_) => WRONG_TOKEN_RATE,
            Self::Redirects(_) => REDIRECT_RATE,
            Self::Account(_) | Self::AccountAtFamiliarAddress(..) => ACCOUNT_RATE,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct SignInAllowances {
    buckets: HashMap<Allowance, TokenBucket>,
    /// When each account last signed in from each address.
    familiar: HashMap<Allowance, Instant>,
}

/// An attempt that counts as wrong until it is reported otherwise.
#[derive(Debug)]
pub(crate) struct CountedSignIn {
    charged: Vec<Allowance>,
    familiar_if_accepted: Option<Allowance>,
}

impl SignInAllowances {
    fn begin(&mut self, peer: PeerAddress, account: Option<(&str, &str)>, now: Instant) -> Result<CountedSignIn, u64> {
        let shorten = |text: &str| text.chars().take(NAME_CHARS_MAX).collect::<String>();
        let here = account.map(|(user, realm)| {
            Allowance::AccountAtFamiliarAddress(format!("{}@{}", shorten(user), shorten(realm)), peer)
        });
        let is_familiar =
            |key: &Allowance| self.familiar.get(key).is_some_and(|at| now.duration_since(*at) < FAMILIAR_FOR);
        let charged: Vec<Allowance> = match here.clone().filter(is_familiar) {
            Some(familiar) => vec![familiar],
            None => {
                self.make_room(now)?;
                let name =
                    account.map(|(user, _)| normalize_login(&shorten(user.split('@').next().unwrap_or_default())));
                [Allowance::Address(peer)].into_iter().chain(name.map(Allowance::Account)).collect()
            }
        };
        for (taken, allowance) in charged.iter().enumerate() {
            if let Err(secs) = self.charge(allowance, now) {
                self.refund(&charged[..taken]);
                return Err(secs);
            }
        }
        Ok(CountedSignIn { charged, familiar_if_accepted: here })
    }

    fn charge(&mut self, allowance: &Allowance, now: Instant) -> Result<(), u64> {
        let rate = allowance.rate();
        let bucket = self.buckets.entry(allowance.clone()).or_insert_with(|| TokenBucket::new_full(rate, now));
        bucket.take_token_or_report_wait_secs(rate, now)
    }

    fn make_room(&mut self, now: Instant) -> Result<(), u64> {
        if self.buckets.len() >= ALLOWANCES_MAX {
            self.buckets.retain(|allowance, bucket| {
                bucket.refill(allowance.rate(), now);
                bucket.left < allowance.rate().burst
            });
        }
        if self.buckets.len() < ALLOWANCES_MAX { Ok(()) } else { Err(60) }
    }

    fn refund(&mut self, allowances: &[Allowance]) {
        for allowance in allowances {
            if let Some(bucket) = self.buckets.get_mut(allowance) {
                bucket.left = (bucket.left + 1.0).min(allowance.rate().burst);
            }
        }
    }

    fn accept(&mut self, attempt: CountedSignIn, now: Instant) {
        self.refund(&attempt.charged);
        self.familiar.retain(|_, at| now.duration_since(*at) < FAMILIAR_FOR);
        if let Some(familiar) = attempt.familiar_if_accepted.filter(|_| self.familiar.len() < ALLOWANCES_MAX) {
            self.familiar.insert(familiar, now);
        }
    }
}

impl RateLimiter {
    /// Counts an attempt to sign in. `account` is the user name and the realm, if the person typed them.
    ///
    /// # Errors
    /// The seconds to wait, if there were too many wrong attempts.
    pub(crate) fn begin_sign_in(&self, peer: PeerAddress, account: Option<(&str, &str)>) -> Result<CountedSignIn, u64> {
        self.sign_ins.lock_ignoring_poison().begin(peer, account, Instant::now())
    }

    /// Counts a redirect to the provider's pages.
    ///
    /// # Errors
    /// The seconds to wait, if this address has asked for too many.
    pub(crate) fn count_sign_in_redirect(&self, peer: PeerAddress) -> Result<(), u64> {
        let mut allowances = self.sign_ins.lock_ignoring_poison();
        let now = Instant::now();
        allowances.make_room(now)?;
        allowances.charge(&Allowance::Redirects(peer), now)
    }

    /// Stops counting the attempt if it succeeded. One that the provider could not answer still counts, because a slow
    /// refusal looks the same.
    pub(crate) fn finish_sign_in(&self, attempt: CountedSignIn, refusal: Option<&SignInRefusal>) {
        if refusal.is_none() {
            self.sign_ins.lock_ignoring_poison().accept(attempt, Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use super::*;

    fn peer_number(n: u32) -> PeerAddress {
        PeerAddress::from_ip(IpAddr::V4(n.into()))
    }

    #[test]
    fn guesses_at_one_account_are_limited_across_addresses_and_spellings() {
        let mut allowances = SignInAllowances::default();
        let now = Instant::now();
        let spellings = [("alice", "pve"), ("Alice", ""), ("alice@pve", "pam")].into_iter().cycle();
        let passed =
            (0..50).zip(spellings).filter(|(n, name)| allowances.begin(peer_number(*n), Some(*name), now).is_ok());
        assert_eq!(passed.count(), 5);
        assert!(allowances.begin(peer_number(49), Some(("bob", "pve")), now).is_ok());
        assert!(allowances.begin(peer_number(1), Some(("alice", "pve")), now + Duration::from_secs(61)).is_ok());
    }

    #[test]
    fn guesses_from_one_address_are_limited_across_accounts() {
        let mut allowances = SignInAllowances::default();
        let now = Instant::now();
        let passed =
            (0..50).filter(|n| allowances.begin(peer_number(1), Some((format!("u{n}").as_str(), "")), now).is_ok());
        assert_eq!(passed.count(), 10);
        assert!(allowances.begin(peer_number(2), Some(("u49", "")), now).is_ok());
    }

    #[test]
    fn a_flood_is_bounded_and_does_not_lock_out_the_owner_at_a_familiar_address() {
        let mut allowances = SignInAllowances::default();
        let now = Instant::now();
        let alice = Some(("alice", "pve"));
        let attempt = allowances.begin(peer_number(1), alice, now).expect("the first attempt");
        allowances.accept(attempt, now);
        for n in 2..ALLOWANCES_MAX as u32 / 2 + 30 {
            let user = if n < 20 { "alice".to_owned() } else { format!("u{n}") };
            let _ = allowances.begin(peer_number(n), Some((user.as_str(), "pve")), now);
        }
        assert!(allowances.buckets.len() <= ALLOWANCES_MAX + 1);
        assert!(allowances.begin(peer_number(2), alice, now).is_err());
        assert_eq!((0..9).filter(|_| allowances.begin(peer_number(1), alice, now).is_ok()).count(), 5);
    }
}
