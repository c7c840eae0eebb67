package wording

import (
	"strings"

	"github.com/demes-chat/demes"
)

// Change words a line between the messages. It says "server" where the sentences of exports, which are fixed, say
// "keeper".
func Change(c demes.ChangeView) string {
	hasDefaultName := c.Member != nil && strings.EqualFold(c.Member.Name, "server")
	switch {
	case c.Member == nil:
	case c.Kind == demes.ChangeKeeperAdded && hasDefaultName:
		return "A server was added. It stores encrypted messages"
	case c.Kind == demes.ChangeKeeperRemoved && c.By != nil && hasDefaultName:
		return c.By.Name + " removed a server"
	case c.Kind == demes.ChangeKeeperAdded:
		return "The server " + c.Member.Name + " was added. It stores encrypted messages"
	case c.Kind == demes.ChangeKeeperRemoved && c.By != nil:
		return c.By.Name + " removed the server " + c.Member.Name
	}
	return c.Sentence()
}
