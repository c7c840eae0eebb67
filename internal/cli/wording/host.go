package wording

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
)

// takeovers has a sentence for each cause, with the names of the new host and the previous one.
var takeovers = map[demes.HostCause]string{
	demes.CauseLost:      "%s took over as host from %s, who stopped answering.",
	demes.CauseDeparted:  "%s took over as host from %s, who closed DeMes or left.",
	demes.CauseOutranked: "%s took over as host from %s, with a clearly better connection to everyone.",
	demes.CauseRequested: "%s took over as host from %s, at a member's request.",
	demes.CauseResting:   "%s took over as host from %s, whose device saves power.",
}

// merits continues "Ann hosts" at the start of a chat.
var merits = map[demes.HostMerit]string{
	demes.MeritBest:    ", with the best connection to everyone",
	demes.MeritClose:   ": nobody has a clearly better connection",
	demes.MeritInterim: " for now. Another member seems to have a better connection",
}

// Election says who became host, and why.
func Election(change demes.HostChangeView) string {
	host := console.Plain(change.Host.Name)
	format, known := takeovers[change.Cause]
	switch {
	case change.Cause == demes.CauseStarted:
		return "The chat has started. " + host + " hosts" + merits[change.Merit] + "."
	case change.Cause == demes.CauseContinued:
		return host + " hosts: the chat continues without those who are missing."
	case change.Previous == nil:
		return host + " hosts."
	case !known:
		format = "%s took over as host from %s."
	}
	text := fmt.Sprintf(format, host, console.Plain(change.Previous.Name))
	if change.Merit == demes.MeritBest && change.Cause != demes.CauseOutranked {
		text += " " + host + " has the best connection to the others."
	}
	return text
}

// NoHost says whom a chat without a host waits for. It is empty if the chat waits for nobody.
func NoHost(chat demes.ChatView) string {
	if !chat.AwaitsQuorum() {
		return ""
	}
	if AwaitsUpdate(chat) {
		return "No host for now. " + UpdateAdvice(chat) + "."
	}
	var absent []demes.Peer
	for _, name := range chat.WaitingFor {
		absent = append(absent, demes.Peer{Name: name})
	}
	until := Sentence(absent) + " return"
	if chat.WaitingCount == 1 {
		until = nameList(absent, "or") + " returns"
	} else if chat.WaitingCount < len(absent) {
		until = fmt.Sprintf("%d of %s", chat.WaitingCount, until)
	}
	return "No host until " + until + ". Messages still reach those who are online."
}
