// Package metadata holds what a chat displays besides its messages: its title, description and picture, the
// portraits (profile pictures) of its people, and who may post.
//
// For each field, the last settled change wins. That change is stored with its proof, because a member who joins
// later has no keys to decrypt it. The protocol calls all fields but the title the board
// (spec/contents.md#the-board).
package metadata

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Metadata is the settled metadata of one chat.
type Metadata struct {
	facts        *session.Facts
	roster       *session.Roster
	peers        *session.Peers
	out          *session.Turn
	outbox       *outbox.Outbox
	changes      *changes.Changes
	eraseContent func(demes.EventID) // deletes the content of a superseded change

	onMailboxChange    func(e *demes.Event, says *wire.Mailbox, index uint64) // nil: no callback is set
	onSteadyHostChange func()                                                 // likewise

	title         Title             // if it was changed
	board         map[part]posting  // the current change of each field
	adminsPost    session.Schedule  // 1 where only admins post
	freeEditsUpTo uint64            // see freeEditsValue
	lobbyHistory  *wire.BoardChange // see MigrateHistory
	lobbyWebApp   *wire.BoardChange // the address of the browser app, until the chat starts
	provisional   func() View
	migrated      demes.EventID // the board change that MigrateHistory has submitted in this run
	granted       demes.EventID // the timer request that this device has last granted; not persisted
}

// New returns the component that holds a chat's title, description and pictures, with no changes yet. eraseContent
// is called to delete the plaintext of a superseded change.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn,
	own *outbox.Outbox, changes *changes.Changes, eraseContent func(demes.EventID),
) *Metadata {
	md := &Metadata{
		facts: facts, roster: roster, peers: peers, out: out, outbox: own, changes: changes, eraseContent: eraseContent,
		board: map[part]posting{},
	}
	md.provisional = func() View { return md.With(nil) }
	own.SetRequestedTimer(md.requestedTimer)
	own.SetPostingCheck(func() bool { return md.MayPost(facts.Self(), 0) })
	return md
}

// OnMailboxChange sets the callback that is invoked for each committed change to the configuration of the chat's
// mailbox (store-and-forward queue). Metadata passes such changes on and does not retain them.
func (md *Metadata) OnMailboxChange(callback func(e *demes.Event, says *wire.Mailbox, index uint64)) {
	md.onMailboxChange = callback
}

// boardValues are the storage keys of the fields.
var boardValues = storekey.NewChatPrefix("board:", storekey.OfChat, storekey.KeptOnRejoin)

// part identifies a field of the board, and is the suffix of its storage key.
type part string

const (
	partDescription part = "description"
	partPicture     part = "picture"
	partAdminsPost  part = "admins-post"
	partHistory     part = "history"
	partTimer       part = "asked-timer"
	partAnew        part = "anew"
	partLinkSecret  part = "lasting-link"
	partWebApp      part = "browser-app" // sorts before the portraits, which may be cut off
	partSteadyHost  part = "host"
	portraitPrefix       = "portrait:" // followed by an account
)

// maxBoard limits the size of the board in a base (join snapshot) or a frame, in bytes. The portraits of 120
// people fit.
const maxBoard = 1536 << 10

// portraitOf returns the key of the metadata field that holds an account's profile picture.
func portraitOf(account demes.AccountID) part { return part(portraitPrefix + account.String()) }

// posting is the change that determines the current value of a board field.
type posting struct {
	part    part // empty: a field of a newer release, or an invalid value
	event   demes.EventID
	change  *wire.BoardChange
	proof   *wire.Retitled // its event has no payload
	picture string         // the id of its picture, if it has one
}

// newPosting builds the record for a change to a metadata field, such as the description or a picture. The record
// includes the signed event e and its plaintext, so that other members can verify the change.
func newPosting(e *demes.Event, plain []byte, says *wire.BoardChange, index uint64) posting {
	p := posting{event: e.ID, change: says, proof: &wire.Retitled{Event: &wire.Event{Body: e.Body, Signature: e.Signature}, Plain: plain, Index: index}}
	switch kind := says.GetKind().(type) {
	case *wire.BoardChange_Description:
		p.part = partDescription
	case *wire.BoardChange_AdminsPost:
		p.part = partAdminsPost
	case *wire.BoardChange_History:
		p.part = partHistory
	case *wire.BoardChange_SteadyHost:
		p.part = partSteadyHost
	case *wire.BoardChange_Anew:
		p.part = partAnew
	case *wire.BoardChange_LinkSecret:
		p.part = partLinkSecret
	case *wire.BoardChange_TimerS:
		if kind.TimerS <= ledger.MaxDisappear/1000 {
			p.part = partTimer
		}
	case *wire.BoardChange_WebApp:
		if isValidWebApp(kind.WebApp) {
			p.part = partWebApp
		}
	case *wire.BoardChange_Picture:
		p.part, p.picture = partPicture, demes.PictureID(kind.Picture)
	case *wire.BoardChange_Portrait:
		if device, account, err := wire.OpenCert(kind.Portrait.GetCert()); err == nil && device == e.ID.Device {
			p.part, p.picture = portraitOf(account), demes.PictureID(kind.Portrait.GetPicture())
		}
	}
	return p
}

// openPosting decodes a signed change to a metadata field, such as the description. It verifies that the change
// was signed for chat id, and that its plaintext matches the signed hash.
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

// Apply applies a committed change to the chat's metadata: its description, pictures, admins-only posting, or
// mailbox (store-and-forward queue) configuration. index is the change's log index. The caller has checked that
// the author was authorized.
func (md *Metadata) Apply(e *demes.Event, a *wire.Amend, index uint64) {
	defer md.out.Notify(session.Notice{Kind: session.NoticeMembers})
	if box := a.GetBoard().GetMailbox(); box != nil && md.onMailboxChange != nil {
		md.onMailboxChange(e, box, index)
	}
	p := newPosting(e, e.Plain, a.GetBoard(), index)
	if p.part == partSteadyHost && md.onSteadyHostChange != nil {
		md.onSteadyHostChange()
	}
	if p.part == partAdminsPost {
		md.recordAdminsPost(index, p.change.GetAdminsPost())
	}
	switch former, had := md.board[p.part]; {
	case p.part == "":
	case !had || former.event == p.event:
		md.post(p)
	case index < former.proof.GetIndex():
		md.erasePosting(p)
	default:
		if md.settledBelow(former.event, index) { // otherwise it came with a base (join snapshot), and has yet to settle here
			md.erasePosting(former)
		}
		md.post(p)
	}
	md.PrunePortraits()
}

// settledBelow reports whether an event is in this device's log below an index.
func (md *Metadata) settledBelow(id demes.EventID, index uint64) bool {
	at := slices.IndexFunc(md.out.Batch().Settled, func(entry journal.Entry) bool { return entry.Event != nil && entry.Event.ID == id })
	if at >= 0 {
		return md.out.Batch().Settled[at].Index < index
	}
	entry, known, _ := md.facts.Store().Event(md.facts.ChatID(), id)
	return known && entry.Index != 0 && entry.Index < index
}

// erasePosting deletes the plaintext of a superseded metadata change. Changes of settings are retained,
// because displaying the history needs them.
func (md *Metadata) erasePosting(p posting) {
	if p.part != partAdminsPost && p.part != partHistory {
		md.eraseContent(p.event)
	}
}

// post makes the change p the current value of its metadata field, such as the description, and persists it.
func (md *Metadata) post(p posting) {
	md.board[p.part] = p
	md.out.Put(boardValues.With(string(p.part)), wire.Marshal(p.proof))
}

// removePart deletes a metadata field, such as a profile picture, from memory and from the store.
func (md *Metadata) removePart(p part) {
	delete(md.board, p)
	md.out.Put(boardValues.With(string(p)), nil)
}

// parts returns the sorted keys of the metadata fields that are set. Chat-wide fields such as the description come
// before the members' profile pictures.
func (md *Metadata) parts() []part { return slices.Sorted(maps.Keys(md.board)) }

// PrunePortraits deletes the profile pictures of people who are no longer members.
func (md *Metadata) PrunePortraits() {
	if len(md.board) == 0 {
		return
	}
	here := map[part]bool{}
	for _, m := range md.facts.State().Members {
		here[portraitOf(m.Account)] = true
	}
	for _, name := range md.parts() {
		if strings.HasPrefix(string(name), portraitPrefix) && !here[name] {
			md.erasePosting(md.board[name])
			md.removePart(name)
		}
	}
}

// Unsettle updates the chat's metadata after the log was rolled back to the given index. A rolled-back "only admins may
// post" setting is undone; other fields, such as the description, keep their values.
func (md *Metadata) Unsettle(to uint64) {
	md.truncateAdminsPost(to)
	for _, name := range md.parts() {
		switch p := md.board[name]; {
		case p.proof.GetIndex() <= to:
		case name == partAdminsPost: // it would hide messages that come before it
			md.removePart(name)
		default:
			// Lower the change's log index, so that new changes can override it.
			p.proof = &wire.Retitled{Event: p.proof.GetEvent(), Plain: p.proof.GetPlain(), Index: to}
			md.post(p)
		}
	}
}

// Proofs returns the signed changes that set the chat's current description, pictures and posting rule, for a
// joining member. They total at most maxBoard bytes.
func (md *Metadata) Proofs() (proofs []*wire.Retitled) {
	size := 0
	for _, name := range md.parts() {
		proof := md.board[name].proof
		size += len(proof.GetPlain()) + len(proof.GetEvent().GetBody())
		if size > maxBoard {
			break
		}
		proofs = append(proofs, proof)
	}
	return proofs
}

// LoadBoard initializes the chat's board (description, pictures and who may post) from the signed changes that
// this device received on joining. It skips invalid changes.
func (md *Metadata) LoadBoard(proofs []*wire.Retitled) {
	for _, proof := range proofs {
		if p, err := openPosting(md.facts.ChatID(), proof); err == nil && p.part != "" {
			md.post(p)
		}
	}
	if p, is := md.board[partAdminsPost]; is {
		md.recordAdminsPost(p.proof.GetIndex(), p.change.GetAdminsPost())
	}
	md.Unsettle(md.facts.State().Head.Index) // it may have changed after the state of the base
}

// Restore loads the chat's description, pictures and posting rule from the stored values after a restart.
func (md *Metadata) Restore(values journal.Values) error {
	md.restoreLobbyChoice(values[lobbyHistoryValue])
	md.restoreLobbyWebApp(values[lobbyWebAppValue])
	md.restoreAdminsPost(values)
	for key, value := range values {
		name, isPart := boardValues.Cut(key)
		if !isPart {
			continue
		}
		proof := &wire.Retitled{}
		if err := wire.Unmarshal(value, proof); err != nil {
			return fmt.Errorf("read %s: %w", key, err)
		}
		p, err := openPosting(md.facts.ChatID(), proof)
		if err != nil {
			return err
		}
		md.board[part(name)] = p
	}
	return nil
}

// Inherit fills gaps in the chat's metadata from this device's old stored values, after it has rejoined the chat.
// upTo is the last index of the old log that is still valid.
func (md *Metadata) Inherit(values journal.Values, upTo uint64) {
	fresh := md.Proofs()
	clear(md.board)
	_ = md.Restore(values) // malformed parts are fetched again
	md.Unsettle(upTo)
	md.removePart(partHistory) // it may have been turned off
	md.removePart(partWebApp)  // likewise
	md.LoadBoard(fresh)
	md.saveAdminsPost()
	md.PrunePortraits()
}

// ShowRights sets two fields of the chat view v: whether only admins may post, and whether the user may pin
// messages. Uncommitted changes affect neither field.
func (md *Metadata) ShowRights(v *demes.ChatView) {
	v.Settings.AdminsPost = md.adminsPostAt(0)
	v.MayPin = v.Phase == demes.PhaseLive && !md.facts.IsKeeper() && md.roster.MayPin(md.facts.Self(), 0)
	v.MaySetTimer = v.Phase == demes.PhaseLive && !md.facts.IsKeeper() && md.roster.MaySetTimer(md.facts.Self(), 0)
}

// Portrait returns a person's profile picture in this chat, or nil if they never sent one.
func (md *Metadata) Portrait(account demes.AccountID) *wire.Portrait {
	if len(md.board) == 0 {
		return nil
	}
	return md.board[portraitOf(account)].change.GetPortrait()
}
