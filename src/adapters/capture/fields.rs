//! Tells from the name of a field what may be kept of its value. A text in an unknown field is not kept.

use pitlane_model::serial_number::normalize_serial;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FieldKind {
    /// Removed, with everything below it.
    Secret,
    /// Identifies a part or a person. Its value is replaced wherever it occurs.
    Identifier,
    /// Replaced label by label, so that a short name stays the start of the full one.
    Host,
    /// A label, a state or a link. It is searched for addresses and identifiers.
    Description,
    /// A version or a counter, which may look like an address or an identifier and is none.
    Figure,
    /// Free text, of which only known words are kept.
    Prose,
    Unknown,
}

const SECRET_WORDS: &str = "password passphrase secret token community licens certificate credential postal contact \
                            placement latitude longitude";

/// How the names of each kind end. The first match counts.
const NAME_ENDINGS: [(FieldKind, &str); 6] = [
    (FieldKind::Secret, "key keys"),
    (FieldKind::Host, "hostname fqdn domainname dnsname servername systemname"),
    (
        FieldKind::Identifier,
        "serial serialnumber serialno uuid guid wwn wwid eui durablename logicalunitid sku servicetag assettag ppid \
         servicecode nodeid address user username userid loginname",
    ),
    (FieldKind::Prose, "message messageargs description errors"),
    (FieldKind::Figure, "version versionstring revision raw value worst threshold size partnumber model reading"),
    (
        FieldKind::Description,
        "odataid memberid messageid eventid link uri href state status health rollup severity type units context \
         manufacturer manufacturername vendor product productname location locationformat locator label socket slot bay baynumber \
         protocol fanname devicename sensorname sensornumber durablenameformat redundancy mode policy led \
         allowablevalues entrycode categories created updated modified timestamp inventorydevice",
    ),
];

/// Names that are too general to be trusted as the ending of another.
const DESCRIPTION_NAMES: &str = "id name info infoformat target devpath used osdid osdidlist fail flags text scan \
                                 msg read write cksum wearout normalized rpm classdescription redfishactioninfo \
                                 member";

/// Firmware names the resources in these collections. The owner may name any other, such as a chassis or a volume.
const PART_COLLECTIONS: &str = "thermal power fan sensor environment storage drive disk controller memory processor \
                                adapter device batter";
const LABEL_ENDINGS: [&str; 4] = ["name", "info", "location", "label"];

/// What a JSON answer is about. It decides whether labels and messages are free text.
#[derive(Clone, Copy)]
pub(super) enum AnswerSubject {
    /// A successful answer of Proxmox. Its messages are Ceph's, which have fixed forms that the adapter parses.
    Disks,
    Part,
    Other,
}

impl AnswerSubject {
    pub(super) fn of_redfish_path(path: &str) -> Self {
        let path = path.to_ascii_lowercase();
        // The first two segments are a collection and an ID, as in `Chassis/1`.
        let below_root = path.split_once("/redfish/v1/").map_or("", |(_, rest)| rest);
        let below_member = below_root.splitn(3, '/').nth(2).unwrap_or_default();
        let is_part =
            below_root.starts_with("storage/") || PART_COLLECTIONS.split(' ').any(|word| below_member.contains(word));
        let is_volume = path.contains("/volumes") || path.contains("/logicaldrives");
        if is_part && !is_volume { Self::Part } else { Self::Other }
    }

    pub(super) fn classify_field(self, name: &str) -> FieldKind {
        let is_label = LABEL_ENDINGS.iter().any(|ending| name.to_ascii_lowercase().ends_with(ending));
        match (self, classify_field(name)) {
            (Self::Disks, _) if name == "message" => FieldKind::Description,
            (Self::Other, FieldKind::Description) if is_label && !name.starts_with('@') => FieldKind::Prose,
            (_, kind) => kind,
        }
    }
}

pub(super) fn classify_field(name: &str) -> FieldKind {
    let name = letters_and_digits(name);
    if SECRET_WORDS.split(' ').any(|word| name.contains(word)) {
        return FieldKind::Secret;
    }
    if DESCRIPTION_NAMES.split(' ').any(|known| name == known) {
        return FieldKind::Description;
    }
    let found = NAME_ENDINGS.iter().find(|(_, endings)| endings.split(' ').any(|ending| name.ends_with(ending)));
    found.map_or(FieldKind::Unknown, |(kind, _)| *kind)
}

/// Reduces a text to its ASCII letters and digits, in lower case.
pub(super) fn letters_and_digits(text: &str) -> String {
    normalize_serial(text).to_ascii_lowercase()
}
