package wording

const makeDeviceLink = "To make a link, run there: demes device add"

// commandHints has the command that helps with a problem of the node, by the problem's title. The node names none
// itself where a guest or a new device can meet the problem, because phones have no shell.
var commandHints = map[string]string{
	"No member of this chat can be reached":                                "To check your network: demes node doctor",
	"A member is online, but your networks cannot connect":                 "To check your network: demes node doctor",
	"A server joins only by an invite link":                                "They make it with: demes invite --keeper",
	"These members lack things that you wrote before you deleted the chat": "If those are gone for good, first run: demes device renew",
	"This is a device link, not an invite link":                            "Or run there: demes run --link LINK",
	"This is an invite link, not a device link":                            makeDeviceLink,
	"This is not a device link":                                            makeDeviceLink,
	"No move is under way":                                                 "To begin one: demes device move",
	"No device waits to be confirmed":                                      "To make a link: demes device add",
	"Your other device refuses this link":                                  makeDeviceLink,
	"Your other device cannot be reached":                                  makeDeviceLink + ". To allow mailboxes here, add --by-mail.",
	"This device link has expired":                                         "For one that lasts a day: demes device add --by-mail",
	"This profile has an account already":                                  "To name one: --profile NAME",
	"This is a server's setup link, not an invite link":                    "In the shell: demes chat server add LINK",
	"This person has already begun a chat with you":                        "To begin another anyway, first use demes chat joins cancel.",
	"This profile has chats already":                                       "To start one: demes run --profile NAME",
}

// WithCommandHint returns the detail of a problem, followed by the command that helps with it, if there is one.
func WithCommandHint(title, detail string) string {
	if hint, has := commandHints[title]; has {
		return detail + " " + hint
	}
	return detail
}
