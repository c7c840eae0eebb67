package contents

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// The board is what a chat shows besides its messages. Each part of it is the last change that
// has settled. Like the title, that change is kept with its proof, for whoever joins later
// (docs/protocol.md#the-board).

// part names a part of the board, and its stored value.
type part string

const (
	partPrefix           = "board:"
	partDescription part = partPrefix + "description"
	partPicture     part = partPrefix + "picture"
	partAdminsPost  part = partPrefix + "admins-post"
	portraitPrefix       = partPrefix + "portrait:" // and an account
)

// maxBoard limits the board in a base or a frame, in bytes. The portraits of 120 people fit.
const maxBoard = 1536 << 10

func portraitOf(account demes.AccountID) part { return part(portraitPrefix + account.String()) }

// posting is a change of the board that is in force.
type posting struct {
	part    part // empty: it is of a newer release
	event   demes.EventID
	says    *wire.BoardChange
	proof   *wire.Retitled // its event has no payload
	picture string         // the id of its picture, if it has one
}

// newPosting returns the posting of an amend that changes the board. A portrait is of the account
// that has certified its author's device.
func newPosting(e *demes.Event, plain []byte, says *wire.BoardChange, index uint64) posting {
	p := posting{event: e.ID, says: says, proof: &wire.Retitled{Event: &wire.Event{Body: e.Body, Signature: e.Signature}, Plain: plain, Index: index}}
	switch kind := says.GetKind().(type) {
	case *wire.BoardChange_Description:
		p.part = partDescription
	case *wire.BoardChange_AdminsPost:
		p.part = partAdminsPost
	case *wire.BoardChange_Picture:
		p.part, p.picture = partPicture, demes.PictureID(kind.Picture)
	case *wire.BoardChange_Portrait:
		if device, account, err := wire.OpenCert(kind.Portrait.GetCert()); err == nil && device == e.ID.Device {
			p.part, p.picture = portraitOf(account), demes.PictureID(kind.Portrait.GetPicture())
		}
	}
	return p
}

// openPosting checks that a change was signed for this chat, and that the plaintext is the signed one.
func openPosting(id demes.ChatID, proof *wire.Retitled) (posting, error) {
	e, err := wire.OpenBody(proof.GetEvent().GetBody(), proof.GetEvent().GetSignature())
	if err != nil {
		return posting{}, fmt.Errorf("open board: %w", err)
	}
	if e.Chat != id || e.Kind != demes.KindAmend || len(proof.GetPlain()) > demes.MaxMessagePayload {
		return posting{}, fmt.Errorf("open board: event %s is no amend of this chat: %w", e.ID, wire.ErrInvalid)
	}
	said, err := wire.OpenContent(e, proof.GetPlain())
	if err != nil {
		return posting{}, fmt.Errorf("open board: %w", err)
	}
	if said.GetAmend().GetBoard() == nil {
		return posting{}, fmt.Errorf("open board: event %s changes something else: %w", e.ID, wire.ErrInvalid)
	}
	return newPosting(e, proof.GetPlain(), said.GetAmend().GetBoard(), proof.GetIndex()), nil
}

// applyBoard does what a settled amend of the board says. Its author had the right.
func (c *Contents) applyBoard(e *demes.Event, a *wire.Amend, index uint64) {
	defer c.s.Notify(session.Notice{Kind: session.NoticeMembers})
	if wire.IsPin(a) {
		c.applyPin(e, a, index)
		return
	}
	p := newPosting(e, e.Plain, a.GetBoard(), index)
	if p.part == partAdminsPost {
		c.noteAdminsPost(index, p.says.GetAdminsPost())
	}
	switch former, had := c.board[p.part]; {
	case p.part == "":
	case !had || former.event == p.event:
		c.post(p)
	case index < former.proof.GetIndex():
		c.forgetPosting(p)
	default:
		if c.settledBelow(former.event, index) { // otherwise it came with a base, and has yet to settle here
			c.forgetPosting(former)
		}
		c.post(p)
	}
	c.forgetFormerPeople()
}

// settledBelow reports whether an event is in this device's log below an index.
func (c *Contents) settledBelow(id demes.EventID, index uint64) bool {
	at := slices.IndexFunc(c.s.Batch().Settled, func(entry journal.Entry) bool { return entry.Event != nil && entry.Event.ID == id })
	if at >= 0 {
		return c.s.Batch().Settled[at].Index < index
	}
	entry, known, _ := c.s.Store().Event(c.s.ChatID(), id)
	return known && entry.Index != 0 && entry.Index < index
}

// forgetPosting deletes the content of a change that is not in force any more. Who could post
// when is still needed to show the history.
func (c *Contents) forgetPosting(p posting) {
	if p.part != partAdminsPost {
		c.mark(journal.Content{Event: p.event, Plain: Gone, Amends: true, Target: new(wire.BoardTarget())})
	}
}

// post puts a change on the board, and stores it with this turn.
func (c *Contents) post(p posting) {
	c.board[p.part] = p
	c.s.Put(string(p.part), wire.Marshal(p.proof))
}

func (c *Contents) takeDown(p part) {
	delete(c.board, p)
	c.s.Put(string(p), nil)
}

// parts returns the parts that the board has: first those of the chat, then the portraits.
func (c *Contents) parts() []part { return slices.Sorted(maps.Keys(c.board)) }

// forgetFormerPeople deletes the portraits of people who are not in the chat any more.
func (c *Contents) forgetFormerPeople() {
	if len(c.board) == 0 {
		return
	}
	here := map[part]bool{}
	for _, m := range c.s.State().Members {
		here[portraitOf(m.Account)] = true
	}
	for _, name := range c.parts() {
		if strings.HasPrefix(string(name), portraitPrefix) && !here[name] {
			c.forgetPosting(c.board[name])
			c.takeDown(name)
		}
	}
}

// lowerBoard follows a log that ends at an index: any change above it wins from now on.
func (c *Contents) lowerBoard(to uint64) {
	c.cutAdminsPost(to)
	c.lowerPins(to)
	for _, name := range c.parts() {
		switch p := c.board[name]; {
		case p.proof.GetIndex() <= to:
		case name == partAdminsPost: // it would hide messages that come before it
			c.takeDown(name)
		default:
			p.proof = &wire.Retitled{Event: p.proof.GetEvent(), Plain: p.proof.GetPlain(), Index: to}
			c.post(p)
		}
	}
}

// Board returns the board as a joiner gets it.
func (c *Contents) Board() (proofs []*wire.Retitled) {
	size := 0
	for _, name := range c.parts() {
		proof := c.board[name].proof
		if size += len(proof.GetPlain()) + len(proof.GetEvent().GetBody()); size > maxBoard {
			break
		}
		proofs = append(proofs, proof)
	}
	return proofs
}

// TakeBoard begins with the board of a base. A change without a valid proof is left out.
func (c *Contents) TakeBoard(proofs []*wire.Retitled) {
	c.setLacksBoard(len(proofs) == 0)
	for _, proof := range proofs {
		if p, err := openPosting(c.s.ChatID(), proof); err == nil && p.part != "" {
			c.post(p)
		}
	}
	if p, is := c.board[partAdminsPost]; is {
		c.noteAdminsPost(p.proof.GetIndex(), p.says.GetAdminsPost())
	}
	c.lowerBoard(c.s.State().Head.Index) // it may have changed after the state of the base
}

// RestoreBoard reads the board after a restart.
func (c *Contents) RestoreBoard(values map[string][]byte) error {
	c.restorePins(values[pinsValue])
	c.lacksBoard = len(values[lacksBoardValue]) > 0
	c.adminsPost = readPeriods(values[adminsPostValue])
	for name, value := range values {
		if !strings.HasPrefix(name, partPrefix) {
			continue
		}
		proof := &wire.Retitled{}
		if err := wire.Unmarshal(value, proof); err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		p, err := openPosting(c.s.ChatID(), proof)
		if err != nil {
			return err
		}
		c.board[part(name)] = p
	}
	return nil
}

// InheritBoard takes over the board of an earlier membership, whose log stays up to an index. What
// the base has brought comes after it.
func (c *Contents) InheritBoard(values map[string][]byte, upTo uint64) {
	fresh := c.Board()
	clear(c.board)
	_ = c.RestoreBoard(values) // what is malformed is learned again
	c.lowerBoard(upTo)
	c.TakeBoard(fresh)
	c.saveAdminsPost()
	c.forgetFormerPeople()
}

// pinsLookBack is how many entries of the log are searched for pins after an update.
const pinsLookBack = 10_000

// applyStoredBoard applies the changes of the board that 2b75ff3 has stored without knowing them.
func (c *Contents) applyStoredBoard() error {
	apply := func(entries []journal.Entry) {
		for _, entry := range entries {
			if e := entry.Event; e != nil && e.Kind == demes.KindAmend && entry.Index != 0 && entry.Void == "" && wire.AmendIn(e.Plain).GetBoard() != nil {
				c.applyAmend(e, entry.Index)
			}
		}
	}
	head := c.s.State().Head.Index
	from := head - min(head, pinsLookBack)
	entries, err := c.s.Store().Amends(c.s.ChatID(), []demes.EventID{wire.BoardTarget()})
	apply(slices.DeleteFunc(entries, func(e journal.Entry) bool { return e.Index >= from }))
	for err == nil {
		if entries, err = c.s.Store().From(c.s.ChatID(), from, ExpireBatch); len(entries) == 0 {
			break
		}
		apply(entries)
		from = entries[len(entries)-1].Index + 1
	}
	return err
}

// ShowRights adds to the view of a chat who may post and pin. That follows the settled log alone.
func (c *Contents) ShowRights(v *demes.ChatView) {
	v.Settings.AdminsPost = c.adminsPostAt(0)
	v.MayPin = v.Phase == demes.PhaseLive && !c.s.IsKeeper() && c.s.MayPin(c.s.Self(), 0)
}

// Portrait returns the picture that a person has in this chat; nil: they never sent one.
func (c *Contents) Portrait(account demes.AccountID) *wire.Portrait {
	if len(c.board) == 0 {
		return nil
	}
	return c.board[portraitOf(account)].says.GetPortrait()
}
