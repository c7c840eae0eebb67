package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/wire"
)

// A device requests by letter the contents that it has no keys for, and the history. The response (an enclosure)
// is encrypted to a key that the device stores until then (spec/mail.md#enclosures).

const (
	// MaxEnclosed bounds an enclosure, in bytes: about what a relay accepts at once.
	MaxEnclosed = 2 << 20
	// maxRequested bounds the contents in one request.
	maxRequested = 1024
)

// queueEnclosureRequest stores a member's request for message contents or history, if it is valid, and schedules
// the response. l is the mailbox message that carries the request.
func (an *answers) queueEnclosureRequest(l *letter, r *recipient) {
	ask := l.GetAsk()
	if len(ask.GetKey()) == wire.EnvelopeKeyBytes && len(ask.GetContents()) <= maxRequested && l.GetHave().GetHead().GetLine() == an.facts.State().Head.Line {
		an.queueAsk(l.from, ask, r.WroteAt)
		an.signals.scheduleScan(batchDelay+an.jitter(authorDelay), allEvents)
	}
}

// sealEnclosures builds and encrypts the responses to members' requests for message contents and chat history, as
// many as fit into one post to the relays, and adds them to annexes. An oversized response is attempted only once, so that an upload that
// never finishes cannot block other posts.
func (an *answers) sealEnclosures(annexes annexBodies) (out []*wire.Enclosure) {
	room := maxLetterBytes
	for _, o := range an.obligations.Owed.Due(inventory.Enclosure) {
		if room < 0 {
			break
		}
		one := an.responder.answer(o.Reader, o.Detail)
		if one == nil {
			an.obligations.Owed.Delete(o.Key)
			continue
		}
		annexes.of(o.Reader).Enclosures = []*wire.Enclosure{one}
		out, room = append(out, one), room-len(one.GetSealed())
		if len(one.GetSealed()) > 2*maxLetterBytes {
			an.recordAnswer(demes.DeviceID{}, one, an.wall()+letterTTL)
		}
	}
	return out
}

// boxOfAsker returns the box that a member still reads who has requested the amend that began its successor, or nil
// if no member has. Such a member would never find the response in the newest box.
func (an *answers) boxOfAsker() *box {
	for _, o := range an.obligations.Owed.Due(inventory.Enclosure) {
		ask := &wire.EnclosureAsk{}
		if wire.Unmarshal(o.Detail, ask) != nil {
			continue
		}
		for at, b := range an.boxes.stored.Boxes[1:] {
			if an.asksForEntry(ask, b.Index) && len(an.boxes.stored.Boxes[at].Relays) > 0 {
				return an.boxes.postingBox(at)
			}
		}
	}
	return nil
}
