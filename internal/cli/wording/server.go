package wording

import (
	"strings"

	"github.com/demes-chat/demes"
)

// RelayName returns a public relay's URL, or the origin of a server, whose path is a secret.
func RelayName(url string) string {
	if !demes.IsServerRelay(url) {
		return url
	}
	address, _, _ := strings.Cut(url, demes.ServerMailPath)
	return "http" + strings.TrimPrefix(address, "ws")
}

// LeaveServer returns the commands that take a chat away from a server that is no longer in it.
func LeaveServer(chat demes.ChatView, origin string) string {
	in := " -c " + Short(chat.ID)
	if chat.WebApp == origin+"/" {
		return "demes chat mailbox off" + in + ", and: demes chat settings --web-app off" + in
	}
	return "demes chat mailbox off" + in
}

// Outage says why a chat's server is out of reach. Both results are empty if it is not, or the chat has none.
// hasNoNetwork is called only if it matters.
func Outage(chat demes.ChatView, hasNoNetwork func() bool) (sign, advice string) {
	if chat.Mail != demes.MailUnreachable {
		return "", ""
	}
	origin := ""
	for _, m := range chat.Members {
		if m.Server != nil && m.Server.InUse && !m.Server.Dropped {
			origin = m.Server.Origin
		}
	}
	isTrial := strings.HasPrefix(origin, "http://") // it is on this machine, and needs no network
	switch {
	case origin == "":
		return "", ""
	case !isTrial && hasNoNetwork():
		return "You are offline", "Connect this computer by Wi-Fi or cable. DeMes keeps trying."
	}
	_, host, _ := strings.Cut(origin, "://")
	return host + " does not answer", "DeMes keeps trying. If other sites work, tell whoever runs that server."
}

// ServerKeepsList ends each question about a server.
const ServerKeepsList = "It also keeps your list of chats, locked with your 24 words, until you withdraw that with demes account server-file off."

// DroppedAdvice says what the members of a chat that its server has dropped can do.
const DroppedAdvice = "Your messages stay here. The server passes on no more. Ask its operator for a setup link, or have an admin choose another mailbox."

// ServerTrust says what a server can learn.
func ServerTrust(s demes.ServerView) string {
	if s.ServesApp {
		return "It serves the browser app, so whoever controls it could take the keys of those who use that, and read the chat."
	}
	return "It sees who writes when, and has no key that opens messages."
}

// HomeServerTrust says what a server learns of the chats that the user starts.
func HomeServerTrust(s demes.ServerView) string {
	const seen = "It sees who is in each chat, who writes when, and the size of files. "
	if s.ServesApp {
		return seen + ServerTrust(s)
	}
	return seen + "It has no key that opens messages."
}

// ServerRequest describes the server that this device is adding to a chat, or returns "".
func ServerRequest(chat demes.ChatView) string {
	switch r := chat.ServerRequest; {
	case r == nil:
		return ""
	case r.Problem != nil:
		return r.Origin + " was not added. " + r.Problem.Title + ". " + r.Problem.Detail
	default:
		return r.Origin + " is not added yet. DeMes tries again while it runs. The server has to answer, and the members who decide have to open DeMes."
	}
}
