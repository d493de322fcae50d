//! The questions by which `init` sets up automatic repairs, in the order in which it asks them.

use super::terminal::{Choice, Question};

pub(super) const REPAIRS: Choice = Choice {
    explanation: "\nThe service can see a repair through: when a part fails, it drains the node, sends a ticket, and \
                  returns the node after the work.",
    prompt: "Set up automatic repairs?",
    is_yes_by_default: true,
};
/// `init` also runs at every upgrade.
pub(super) const REPAIRS_LATER: Choice = Choice { is_yes_by_default: false, ..REPAIRS };

pub(super) const RELAY: Question = Question {
    explanation: "\nNotifications and tickets go by mail. Write HOST or HOST:PORT, or none.",
    prompt: "Mail relay",
};
pub(super) const RELAY_CERTIFICATE: Choice = Choice {
    explanation: "No certificate authority vouches for this relay. Its certificate has the SHA-256 fingerprint\n",
    prompt: "Trust it until it is renewed?",
    is_yes_by_default: false,
};
pub(super) const RELAY_UNENCRYPTED: Choice = Choice {
    explanation: "This relay offers no encryption, so anybody on the way can read the tickets and use their links.",
    prompt: "Use it all the same?",
    is_yes_by_default: false,
};
pub(super) const RELAY_USER: Question = Question { explanation: "", prompt: "User name at the relay" };
pub(super) const RELAY_PASSWORD: Question = Question { explanation: "", prompt: "Password" };
pub(super) const SENDER: Question = Question { explanation: "", prompt: "Sender's address" };
pub(super) const NOTIFIED: Question = Question { explanation: "", prompt: "Who is notified" };
pub(super) const TECHNICIANS: Question = Question { explanation: "", prompt: "Who gets the tickets" };

pub(super) const LISTEN: Choice = Choice {
    explanation: "\nA ticket can link a job sheet, on which the technician sees when the node is safe and reports the \
                  work as done. For that and for the web UI, pitlane has to listen on the network, with TLS.",
    prompt: "Listen on the network?",
    is_yes_by_default: false,
};
pub(super) const HOST_NAME: Question = Question { explanation: "", prompt: "Name or address of this host" };
pub(super) const FOREIGN_HOST_NAME: Choice = Choice {
    explanation: "Here that name does not lead to this host.",
    prompt: "Does it for the technicians?",
    is_yes_by_default: false,
};
pub(super) const CERTIFICATE: Question = Question {
    explanation: "If you have a certificate for that name, give its PEM file. With none, pitlane makes one, of which \
                  browsers warn.",
    prompt: "Certificate",
};
pub(super) const CERTIFICATE_KEY: Question = Question { explanation: "", prompt: "Its private key" };

pub(super) const PROMETHEUS: Question = Question {
    explanation: "\nIf Prometheus reads your hardware, pitlane can poll its alerts. Write its address, or none.",
    prompt: "Prometheus",
};
pub(super) const ALERTMANAGER: Question = Question { explanation: "", prompt: "Alertmanager" };

pub(super) const BMC_ADDRESSES: Choice = Choice {
    explanation: "",
    prompt: "\nDo the nodes have BMCs (iDRAC, iLO, XClarity, IPMI) with an account for pitlane? Read-only is enough.",
    is_yes_by_default: false,
};
pub(super) const BMC_ADDRESS: Question = Question {
    explanation: "Write the address, and Redfish is tried before IPMI; or choose with https://ADDRESS or \
                  ipmi://ADDRESS. Enter skips a node, and `end` all the rest.",
    prompt: "BMC of",
};
pub(super) const BMC_CERTIFICATE: Choice = Choice {
    explanation: "  No certificate authority vouches for this BMC. Its certificate has the SHA-256 fingerprint\n",
    prompt: "  Does the BMC's own page show the same?",
    is_yes_by_default: false,
};

pub(super) const FAN_ACTS: Choice = Choice {
    explanation: "\nWhen a fan fails, pitlane asks you before it drains the node, unless you say yes here. It still asks \
                  for other parts, and before it restarts a container.",
    prompt: "Drain for a failed fan without asking?",
    is_yes_by_default: false,
};

pub(super) const WRITE_CHANGES: Choice =
    Choice { explanation: "", prompt: "Write these lines?", is_yes_by_default: false };
pub(super) const START_SERVICE: Choice =
    Choice { explanation: "", prompt: "Start the service, now and at every boot?", is_yes_by_default: true };
pub(super) const RESTART_SERVICE: Choice =
    Choice { explanation: "", prompt: "Restart the service, so that it uses this?", is_yes_by_default: true };
pub(super) const DRILL: Choice = Choice {
    explanation: "\nA drill looks for a node's fans, and sends a test notification and a test ticket. With Alertmanager \
                  it raises a test alert. It changes nothing in the cluster.",
    prompt: "Run it?",
    is_yes_by_default: true,
};

/// The answer by which a person does without something.
pub(super) const NONE: &str = "none";

pub(super) fn is_none(answer: &str) -> bool {
    ["", NONE, "no", "n"].contains(&answer.to_lowercase().as_str())
}
