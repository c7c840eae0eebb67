package transcript

import (
	"cmp"
	"strings"

	"github.com/demes-chat/demes"
)

// changeSentences has the sentence for each kind of change, and another if the change names nobody who made it. {1}
// is who made it, {2} whom it is about, and {3} its value.
var changeSentences = map[demes.ChangeKind]struct{ usual, impersonal string }{
	demes.ChangeStarted:       {usual: "{1} started the chat"},
	demes.ChangeJoined:        {usual: "{2} joined"},
	demes.ChangeLeft:          {usual: "{2} left"},
	demes.ChangeRemoved:       {"{1} removed {2}", "{2} was removed"},
	demes.ChangeDeviceAdded:   {usual: "{2} added a device"},
	demes.ChangeDeviceRemoved: {"{1} removed a device of {2}", "A device of {2} is no longer in the chat"},
	demes.ChangeRole:          {"{1} gave {2} a new role: {3}", "{2} has a new role: {3}"},
	demes.ChangeName:          {usual: "{3} is now called {2}"},
	demes.ChangeTitle:         {usual: "{1} changed the title to “{3}”"},
	demes.ChangeTimer:         {usual: "{1} set messages to disappear after {3}"},
	demes.ChangeKeeperAdded:   {usual: "The server {2} was added"},
	demes.ChangeKeeperRemoved: {usual: "{1} removed the server {2}"},
}

// namelessServerSentences are for a server that is just called "server". Earlier words lack them, and their pages
// keep the usual sentence.
var namelessServerSentences = map[demes.ChangeKind]string{
	demes.ChangeKeeperAdded:   "A server was added",
	demes.ChangeKeeperRemoved: "{1} removed a server",
}

var roleNames = map[demes.Role]string{demes.RoleFounder: "founder", demes.RoleAdmin: "admin", demes.RoleMember: "member"}

func (w *pageWriter) changeLine(c *demes.ChangeView, clock string) {
	key, value := changeSentences[c.Kind].usual, ""
	if c.By == nil {
		key = cmp.Or(changeSentences[c.Kind].impersonal, key)
	}
	isTimerOff := c.DisappearAfterS == nil || *c.DisappearAfterS == 0
	nameless := namelessServerSentences[c.Kind]
	hasDefaultName := c.Member != nil && strings.EqualFold(c.Member.Name, "server")
	switch {
	case hasDefaultName && w.say(nameless) != "":
		key = nameless
	case c.Kind == demes.ChangeRole:
		value = w.say(roleNames[c.Role])
	case c.Kind == demes.ChangeName:
		value = c.FormerName
	case c.Kind == demes.ChangeTitle:
		value = c.Title
	case c.Kind == demes.ChangeTimer && isTimerOff:
		key = "{1} turned off disappearing messages"
	case c.Kind == demes.ChangeTimer:
		value = w.duration(*c.DisappearAfterS)
	}
	w.author = ""
	w.write(`<p class="change">`)
	w.sentence(w.say(key), w.nameOf(c.By), w.nameOf(c.Member), value)
	w.write(" · %s</p>\n", clock)
}

func (w *pageWriter) nameOf(p *demes.ChangePerson) string {
	if p == nil {
		return w.say("Somebody")
	}
	return p.Name
}

// duration prints a time in the largest unit that divides it. One day is 24 h, which needs no singular.
func (w *pageWriter) duration(seconds int64) string {
	const minute, hour, day = 60, 3600, 86_400
	switch {
	case seconds%day == 0 && seconds > day:
		return w.sayCount("{1} days", seconds/day)
	case seconds%hour == 0:
		return w.sayCount("{1} h", seconds/hour)
	case seconds%minute == 0:
		return w.sayCount("{1} min", seconds/minute)
	}
	return w.sayCount("{1} s", seconds)
}
