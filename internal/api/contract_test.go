package api

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/signin"
)

// The limits and addresses that a caller of the API sees.
const (
	maxRuns     = 8
	pairingLife = 10 * time.Minute
	maxTries    = 10
	sweepPath   = "/__demes/sweep.html"
	ownWorker   = "/demes-worker.js"
	maxCodes    = 16
	codeLife    = 60 * time.Second
)

// The answers as a caller reads them.

type exportOutput struct {
	Name string `json:"name"`
	File []byte `json:"file"`
}

type wordsOutput struct {
	Words []string `json:"words"`
}

type blockedOutput struct {
	Blocked []demes.BlockedView `json:"blocked"`
}

type chatsOutput struct {
	Chats     []demes.ChatView `json:"chats"`
	Returning []demes.JoinView `json:"returning"`
}

type continueOutput struct {
	Chat string `json:"chat"`
}

type verifiedExport struct {
	Chat      string   `json:"chat"`
	Title     string   `json:"title"`
	From      uint64   `json:"from"`
	To        uint64   `json:"to"`
	Hidden    int      `json:"hidden"`
	Unproven  int      `json:"unproven"`
	Unsettled int      `json:"unsettled,omitempty"`
	Gaps      []string `json:"gaps,omitempty"`
	Signers   []struct {
		Name, Account string
		Changes       bool
	} `json:"signers"`
	Witnesses []struct{ Name, Account string } `json:"witnesses"`
}

type filesOutput struct {
	Files   []demes.SentFile `json:"files"`
	Members int              `json:"members"`
}

type invitesOutput struct {
	Invites []demes.OpenInviteView `json:"invites"`
}

type joinOutput struct {
	Join string `json:"join"`
}

type joinsOutput struct {
	Joins  []demes.JoinView `json:"joins"`
	Failed []demes.JoinView `json:"failed,omitempty"`
}

type previewsOutput struct {
	Previews []demes.PreviewView `json:"previews"`
}

type hitList struct {
	Hits []demes.HitView `json:"hits"`
}

type browsersOutput struct {
	Browsers []signin.Browser `json:"browsers"`
}

type sessionOutput struct {
	Browser  string `json:"browser,omitempty"`
	Token    string `json:"token,omitempty"`
	Question string `json:"question,omitempty"`
}
