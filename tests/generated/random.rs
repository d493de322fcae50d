//! The random numbers of all generators. Each feature draws from its own stream, which depends only on the seed and on
//! the feature's name, so adding a feature does not change what the others draw.

use std::fmt::Debug;

use pitlane_sim::world::SeededRng;

/// The features that CI's seeds do not draw. Add the name together with its feature, and remove it once a nightly run
/// is clean. It is a name given to [`RandomStream::feature`], or an entry of a list, such as `"Lock"` or `"PveHa"`.
const NEW_FEATURES: &[&str] = &["cluster stop", "absence", "parts in place"];

/// CI runs seeds below this one. Sequences are played on the clusters of their seeds, so both share the limit.
pub(crate) const CI_SEED_COUNT: u64 = 64;
/// CI also runs these sequences: a rolling update waits for a person in them, which is rare.
pub(crate) const RARE_SEEDS: [u64; 2] = [144, 312];

#[derive(Clone)]
pub(crate) struct RandomStream {
    /// Named streams derive from this, so they do not depend on how many numbers were drawn here.
    key: u64,
    rng: SeededRng,
    withheld_features: &'static [&'static str],
}

impl RandomStream {
    pub(crate) fn from_seed(seed: u64) -> Self {
        Self::with_new_features(seed, NEW_FEATURES)
    }

    pub(crate) fn with_new_features(seed: u64, new_features: &'static [&'static str]) -> Self {
        let is_run_by_ci = seed < CI_SEED_COUNT || RARE_SEEDS.contains(&seed);
        let withheld_features = if is_run_by_ci { new_features } else { &[] };
        let key = mix_bits(seed);
        Self { key, rng: SeededRng::new(key), withheld_features }
    }

    /// An independent stream. Changing its name changes what it draws.
    pub(crate) fn stream(&self, name: &str) -> Self {
        let key = hash_name(self.key, name);
        Self { key, rng: SeededRng::new(key), withheld_features: self.withheld_features }
    }

    /// The stream of a feature that `percent` of the seeds have, or `None` if this seed does not have it.
    pub(crate) fn feature(&self, name: &str, percent: u8) -> Option<Self> {
        let mut stream = self.stream(name);
        (self.may_draw(name) && stream.roll_percent(percent)).then_some(stream)
    }

    /// Picks from a list in the source code. An entry's name is its `Debug` form, for a string without the quotes.
    pub(crate) fn pick_one<T: Clone + Debug>(&mut self, choices: &[T]) -> T {
        self.pick_by_name(choices, entry_name)
    }

    /// Each entry draws a rank by its name, so a further entry changes only the picks that it wins. An entry that is
    /// listed twice is twice as likely.
    pub(crate) fn pick_by_name<T: Clone>(&mut self, choices: &[T], name_of: impl Fn(&T) -> String) -> T {
        let key = self.next_below(u64::MAX);
        let names: Vec<String> = choices.iter().map(name_of).collect();
        let rank = |index: &usize| {
            let repeats = names[..*index].iter().filter(|name| **name == names[*index]).count();
            hash_name(key, &format!("{} {repeats}", names[*index]))
        };
        let winner = (0..names.len()).filter(|index| self.may_draw(&names[*index])).min_by_key(rank);
        choices[winner.expect("a list has an entry that is not new")].clone()
    }

    /// The entry at `index`, or a random one if the list is shorter.
    pub(crate) fn pick_at<T: Clone + Debug>(&mut self, choices: &[T], index: usize) -> T {
        let random = self.pick_one(choices);
        let mut drawable = choices.iter().filter(|choice| self.may_draw(&entry_name(*choice)));
        drawable.nth(index).cloned().unwrap_or(random)
    }

    pub(crate) fn roll_percent(&mut self, percent: u8) -> bool {
        self.rng.random_bool_with_percent_chance(percent)
    }

    /// For amounts and for lists that a run produces. To choose among features, use [`Self::pick_one`].
    pub(crate) fn next_below(&mut self, bound: u64) -> u64 {
        self.rng.next_below(bound)
    }

    fn may_draw(&self, name: &str) -> bool {
        !self.withheld_features.contains(&name)
    }
}

fn entry_name<T: Debug>(entry: &T) -> String {
    format!("{entry:?}").trim_matches('"').to_owned()
}

/// The standard library's hashers may change between Rust releases, which would change every sample.
fn hash_name(key: u64, name: &str) -> u64 {
    // The length keeps the stream "ab" apart from the stream "b" within "a".
    let start = mix_bits(key ^ name.len() as u64);
    name.bytes().fold(start, |hash, byte| mix_bits(hash ^ u64::from(byte)))
}

fn mix_bits(number: u64) -> u64 {
    SeededRng::new(number).next_below(u64::MAX)
}
