//! The questions by which `init` sets up automatic repairs, in the order in which it asks them.

use super::terminal::{Choice, Question};

/// For a later run. `init` also runs at every upgrade.
pub(super) const REPAIRS: Choice = Choice {
    explanation: "\nThe service can see a repair through: when a part fails, it drains the node, sends a ticket, and \
                  returns the node after the work.",
    prompt: "Set up automatic repairs?",
    is_yes_by_default: false,
};
pub(super) const CHANGE_REPAIRS: Choice = Choice {
    explanation: "\nYou can go through your answers about mail, chat, the web UI and the mode. Enter keeps each.",
    prompt: "Change the settings of automatic repairs?",
    is_yes_by_default: false,
};

pub(super) const RELAY: Question = Question {
    explanation: "\nWhen a part fails, the service can notify you, drain the node and send a ticket. Write your mail \
                  relay as HOST or HOST:PORT, the https:// address of a chat's webhook, or none. It gets a test message.",
    prompt: "Mail relay for automatic repairs",
};
pub(super) const CHAT_KIND: Question =
    Question { explanation: "", prompt: "Which chat is it (slack, mattermost or teams)" };
pub(super) const RELAY_CERTIFICATE: Choice = Choice {
    explanation: "No certificate authority vouches for this relay. Its certificate has the SHA-256 fingerprint\n",
    prompt: "Trust it until then?",
    is_yes_by_default: false,
};
pub(super) const RELAY_UNENCRYPTED: Choice = Choice {
    explanation: "The relay answers without encryption. Then anybody on the way can read the tickets and use their links.",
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
                  work as done. For that and for the web UI, pitlane has to listen on the network.",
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
    explanation: "If you have a certificate for that name, give its PEM file. With none, pitlane \
                  uses one of its own.",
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

pub(super) const LEAVE_OBSERVE: Choice = Choice {
    explanation: "\nThe mode is observe, in which pitlane changes nothing and sends nothing.",
    prompt: "Let it notify, and drain after an approval?",
    is_yes_by_default: false,
};
pub(super) const FAN_ACTS: Choice = Choice {
    explanation: "\nWhen a fan fails, pitlane asks you before it drains the node, unless you say yes here.",
    prompt: "Drain for a failed fan without asking?",
    is_yes_by_default: false,
};

pub(super) const WRITE_CHANGES: Choice =
    Choice { explanation: "", prompt: "Write these lines?", is_yes_by_default: true };
pub(super) const ADD_SHIPPED_POLICY: Choice =
    Choice { explanation: "\nYour policies lack the shipped policy ", prompt: "Add it?", is_yes_by_default: false };
pub(super) const TAKE_SHIPPED_POLICY: Choice =
    Choice { explanation: "", prompt: "Replace your copy with it?", is_yes_by_default: false };

pub(super) const START_SERVICE: Choice =
    Choice { explanation: "", prompt: "Start the service, now and at every boot?", is_yes_by_default: true };
pub(super) const RESTART_SERVICE: Choice =
    Choice { explanation: "", prompt: "Restart the service, so that it uses this?", is_yes_by_default: true };
const DRILL: &str = "\nA drill looks for a node's fans, and sends a test notification and a test ticket. With \
                     Alertmanager it raises a test alert. It changes nothing in the cluster.";
pub(super) const START_AND_DRILL: Choice = Choice {
    explanation: DRILL,
    prompt: "Start the service, now and at every boot, and run a drill?",
    is_yes_by_default: true,
};
pub(super) const RESTART_AND_DRILL: Choice =
    Choice { explanation: DRILL, prompt: "Restart the service, and run a drill?", is_yes_by_default: true };

/// The answer by which a person does without something.
pub(super) const NONE: &str = "none";

pub(super) fn is_none(answer: &str) -> bool {
    ["", NONE, "no", "n"].contains(&answer.to_lowercase().as_str())
}
