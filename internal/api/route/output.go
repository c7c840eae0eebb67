package route

import (
	"io"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// List returns items, or an empty slice if it is nil, so that no response has null for a list.
func List[T any](items []T) []T {
	if items == nil {
		return []T{}
	}
	return items
}

// Spell returns a writer of JSON in which names and titles have their own spelling again: see wire.PutLine.
func Spell(to io.Writer) io.Writer { return spelled{to} }

type spelled struct{ to io.Writer }

// Write takes a whole value, as a json.Encoder writes it.
func (s spelled) Write(value []byte) (int, error) {
	if !wire.HasStandIn(value) {
		return s.to.Write(value)
	}
	_, err := io.WriteString(s.to, wire.GetLine(string(value)))
	return len(value), err
}

// WholeChat fills a chat's lists, so that no answer says null for a list.
func WholeChat(chat demes.ChatView) demes.ChatView {
	chat.Members = List(chat.Members)
	chat.Succession = List(chat.Succession)
	chat.Latency.Devices = List(chat.Latency.Devices)
	chat.Latency.RTTms = List(chat.Latency.RTTms)
	chat.DescriptionTree = richtext.ParseLinks(chat.Description)
	if chat.Apart != nil {
		apart := *chat.Apart // the node shares its view with other callers
		apart.People = List(apart.People)
		chat.Apart = &apart
	}
	if chat.Desk.Notify == "" { // of a chat that could not be opened
		chat.Desk.Notify = demes.NotifyAll
	}
	return chat
}

// WholeMessage adds the tree of a message's text, so that no client has to parse it. The node has read
// those that may mention somebody: it knows the members.
func WholeMessage(message demes.MessageView) demes.MessageView {
	if message.Tree == nil {
		message.Tree = richtext.Parse(message.Text)
	}
	return message
}

// WholeMessages returns copies of the messages with their parsed text. The originals stay unchanged, because other
// sockets send them too.
func WholeMessages(messages []demes.MessageView) []demes.MessageView {
	var all []demes.MessageView
	for _, message := range messages {
		all = append(all, WholeMessage(message))
	}
	return all
}

// InviteView shows a link with its QR code. A link that no QR code can hold is still good.
func InviteView(link string, expires time.Time) demes.InviteView {
	svg, _ := qrcode.SVG(link)
	return demes.InviteView{Link: link, QRSVG: svg, ExpiresAt: expires.UTC()}
}
