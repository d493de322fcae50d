//! Rounds, and the work that the helper does in them. `round` is the round's name.

macro_rules! rounds {
    ([$($left:tt)*] $($before:tt)*) => { note! { [$($left)*] $($before)*

    RoundStarted { round: String, by: Person, work: String, nodes: usize }
        says("{by} starts round {round}: {work} on {}.", format_count(*nodes, "node"));
    RoundRefused { round: String, why: String }
        says("Round {round} is refused: {why}.");
    RoundApproved { round: String, by: Person, hash: PlanHash }
        says("{by} approves plan {} of round {round}.", hash.short_form());
    RoundTakesPackages { round: String, news: String }
        says("Round {round} goes on with other packages: {news}.");
    RoundWaits { round: String, wait: Wait }
        says("Round {round} waits: {wait}.");
    RoundHalted { round: String, why: String }
        says("Round {round} halts: {why}.");
    RoundResumed { round: String, by: Person, reason: String }
        says("{by} lets round {round} go on{}.", reason_suffix(reason));
    RoundStops { round: String, by: Person, reason: String }
        says("{by} stops round {round}{}.", reason_suffix(reason));
    NodeSkipped { round: String, node: NodeName, why: String }
        says("Round {round} skips {node}: {why}.");
    NodeAgain { round: String, node: NodeName, by: Person }
        says("{by} has round {round} try {node} again.");
    NodeDone { round: String, node: NodeName, result: String }
        says("Round {round} is done with {node}: {result}.");
    NodeDownAgain { round: String, node: NodeName }
        says("{node} went down after its work in round {round}.");
    RoundOver { round: String, done: usize, nodes: usize }
        says("Round {round} is over: {done} of {} done.", format_count(*nodes, "node"));

    HandedToHelper { node: NodeName }
        says("The work on {node} can begin.");
    JobAsked { node: NodeName, doing: String, why: String }
        says("{node} {doing}{}.", reason_suffix(why));
    WorkCalledOff { by: Person, reason: String }
        says("{by} calls it off{}. A job that runs is waited for, and no other one begins.", reason_suffix(reason));
    JobEnded { job: String }
        says("The {job} ended well.");
    Rebooted { node: NodeName, kernel: String, took: Period }
        says("{node} is up again after {took}, with kernel {kernel}.");
    OtherKernel { node: NodeName, runs: String, expected: String }
        says("{node} runs kernel {runs}, and should have started {expected}.");

    } };
}
