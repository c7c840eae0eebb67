package cli

import (
	"cmp"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// maxNewsAge is the age up to which an election is reported with its cause. It allows for the host's clock.
const maxNewsAge = 10 * time.Minute

// narrator reports the joins and elections of demes run on a terminal. A log must not have its names and titles.
type narrator struct {
	console  *console.Console
	reported sync.Map // by chat: the id of the last election that was reported
}

// reportHost says who hosts a chat and why, or whom it waits for.
func (n *narrator) reportHost(chat demes.ChatView) {
	n.console.Say("“" + chat.Title + "”: " + n.hostNews(chat))
}

func (n *narrator) hostNews(chat demes.ChatView) string {
	if chat.Host == nil {
		return wording.NoHost(chat)
	}
	election, known := chat.Election()
	last, _ := n.reported.Swap(chat.ID, election.ID)
	switch {
	case known && last != election.ID && time.Since(election.At) < maxNewsAge:
		return wording.Election(election)
	case chat.Phase != demes.PhaseLobby:
		return chat.Host.Name + " hosts."
	case chat.Founder == chat.Me:
		return "When everybody is here, press “Start chat” in the page."
	}
	return "Waiting for the founder to start the chat."
}

// reportJoin says how far the join of --join is.
func (n *narrator) reportJoin(join demes.JoinView) {
	text := wording.JoinProgress(join)
	switch {
	case join.State == demes.JoinJoined:
		text = "you have joined the chat."
	case join.State == demes.JoinKnocking && join.Problem == nil && !join.NeedsApproval:
		text += ". Unless the lobby is open, they have to press “Let in”"
	case text == "" && join.Problem != nil:
		text = "could not join: " + join.Problem.Title + ". " + join.Problem.Detail
	}
	n.console.Say(cmp.Or(text, "you were not let in"))
}
