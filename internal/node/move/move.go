// Package move moves an account to a new device (spec/members.md#moving). The new device is first added like any other.
// Once the two have a link, the old one passes the seed and its only votes, and at last has itself revoked.
//
//	old device: Mover.Review ─ MoveAsk ──▶ Mover.Review: new device
//	                         ◀─ MoveAnswer ─
package move

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var valueMove = storekey.NewProfile("move", storekey.NotInBackup, storekey.DeletedOnRestore)

var errNoMove = demes.Problem(demes.CodeWrongPhase, "No move is under way", "Begin one, and confirm the new device.")

var errNoWordsYet = demes.Problem(demes.CodeWrongPhase, "The new device does not have your 24 words yet", "Keep DeMes open on both devices.")

// Node gives the Mover access to the node.
type Node interface {
	Chats(ctx context.Context) ([]demes.ChatView, error)
	Handover(ctx context.Context, id demes.ChatID, to *demes.DeviceID) error
	RevokeDevice(ctx context.Context, device demes.DeviceID) error
	// IsRevoked reports whether the account has revoked a device.
	IsRevoked(demes.DeviceID) bool
	IsUp(demes.DeviceID) bool
	Send(to demes.DeviceID, news *wire.AccountNews)
	// StoresAccountFile and AdoptAccountFile carry the user's consent to the file at a server.
	StoresAccountFile() bool
	AdoptAccountFile() error
}

// Config holds the dependencies of a Mover.
type Config struct {
	Values    profile.Values
	Me        *profile.Profile
	Node      Node
	OnChanged func() // the view may have changed
	Log       *slog.Logger
}

// record is the old device's state. It is stored as JSON under its field names.
type record struct {
	Link        demes.Hash     `json:",omitzero"` // of the secret of the move's device link; zero: there is no move
	To          demes.DeviceID `json:",omitzero"` // zero until the user has confirmed the code
	HasWords    bool           `json:",omitempty"`
	IsFinishing bool           `json:",omitempty"`
}

// Mover does both sides of a move. It is safe for concurrent use.
type Mover struct {
	cfg Config

	mu     sync.Mutex
	record record
	answer *wire.MoveAnswer                 // the new device's last; nil: none since the start
	asks   map[demes.DeviceID]*wire.MoveAsk // that wait for the next review
}

// Open loads the move that is under way, if any. One that cannot be read is dropped.
func Open(cfg Config) *Mover {
	m := &Mover{cfg: cfg, asks: map[demes.DeviceID]*wire.MoveAsk{}}
	if err := profile.LoadJSON(cfg.Values, valueMove, &m.record); err != nil {
		cfg.Log.Warn("a move to a new device cannot be read", "err", err)
	}
	return m
}

// set persists a record. m.mu must be held.
func (m *Mover) set(next record) error {
	if next == m.record {
		return nil
	}
	err := profile.SaveJSON(m.cfg.Values, valueMove, next)
	if err == nil {
		m.record = next
	}
	return err
}

// Begin makes a device link that of a move, in place of any earlier one. link is the hash of its secret.
func (m *Mover) Begin(link demes.Hash) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answer = nil
	return m.set(record{Link: link})
}

// Cancel ends the move. The new device keeps what it has.
func (m *Mover) Cancel() error { return m.Begin(demes.Hash{}) }

// Confirmed records the device that the user has confirmed for a link. Only the move's own link counts.
func (m *Mover) Confirmed(link demes.Hash, device demes.DeviceID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if link != m.record.Link || !m.record.To.IsZero() {
		return nil
	}
	return m.set(record{Link: link, To: device})
}

// Finish has the new device revoke this one, also if chats still wait.
func (m *Mover) Finish() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.record.To.IsZero() {
		return errNoMove
	}
	if !m.record.HasWords {
		return errNoWordsYet
	}
	next := m.record
	next.IsFinishing = true
	return m.set(next)
}

func (m *Mover) snapshot() (record, *wire.MoveAnswer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record, m.answer
}

// Step queues what a peer has sent. It does not block, and reports whether a review should follow.
func (m *Mover) Step(from demes.DeviceID, news *wire.AccountNews) (isUrgent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if answer := news.GetMoveAnswer(); answer != nil && from == m.record.To {
		m.answer = answer
	}
	ask := news.GetMoveAsk()
	if !m.cfg.Me.IsSeed(ask.GetSeed()) { // which only a device of this account has
		return false
	}
	m.asks[from] = ask
	return true
}

// Review does what is due on either side. One goroutine calls it, every few seconds.
func (m *Mover) Review(ctx context.Context) {
	m.mu.Lock()
	asks := m.asks
	m.asks = map[demes.DeviceID]*wire.MoveAsk{}
	m.mu.Unlock()
	if m.cfg.Node.IsRevoked(m.cfg.Me.Device) {
		return
	}
	for from, ask := range asks {
		if err := m.receive(ctx, from, ask); err != nil {
			m.cfg.Log.Warn("the move from another device does not go on", "from", from.Short(), "err", err)
		}
	}
	if err := m.send(ctx); err != nil {
		m.cfg.Log.Warn("the move to a new device does not go on", "err", err)
	}
}

// send is the old device's side.
func (m *Mover) send(ctx context.Context) error {
	now, answer := m.snapshot()
	if now.To.IsZero() {
		return nil
	}
	if m.cfg.Node.IsRevoked(now.To) {
		return m.Cancel()
	}
	if answer != nil && !now.HasWords {
		if err := m.recordHasWords(now); err != nil {
			return err
		}
	}
	if !m.cfg.Node.IsUp(now.To) {
		return nil
	}
	chats, err := m.liveChats(ctx)
	if err != nil {
		return err
	}
	account, err := m.cfg.Me.View()
	if err != nil {
		return err
	}
	ask := &wire.MoveAsk{Seed: m.cfg.Me.Seed(), WordsSaved: account.WordsSaved, StoresAccountFile: m.cfg.Node.StoresAccountFile(), Finish: now.IsFinishing}
	for _, v := range chats {
		id, _ := demes.ParseChatID(v.ID) // the chat wrote it
		ask.Chats = append(ask.Chats, &wire.MoveAsk_Chat{Id: id[:], Position: v.Position})
		if m.holdsOnlyVote(v) && !lacks(answer, v) {
			_ = m.cfg.Node.Handover(ctx, id, &now.To) // the next review retries
		}
	}
	m.cfg.Node.Send(now.To, &wire.AccountNews{MoveAsk: ask})
	return nil
}

// recordHasWords persists that the new device has answered, unless the move has changed since before.
func (m *Mover) recordHasWords(before record) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.record != before {
		return nil
	}
	before.HasWords = true
	return m.set(before)
}

// receive is the new device's side. It answers only once the seed is persisted.
func (m *Mover) receive(ctx context.Context, from demes.DeviceID, ask *wire.MoveAsk) error {
	if m.cfg.Node.IsRevoked(from) {
		return nil
	}
	if !m.cfg.Me.HasWords() {
		if err := m.adopt(ask); err != nil {
			return err
		}
		m.cfg.OnChanged()
	}
	if ask.GetFinish() {
		return m.cfg.Node.RevokeDevice(ctx, from)
	}
	chats, err := m.liveChats(ctx)
	if err != nil {
		return err
	}
	answer := &wire.MoveAnswer{}
	for _, wanted := range ask.GetChats() {
		id := demes.ChatID(wire.HashOf(wanted.GetId())).String()
		isWhole := func(v demes.ChatView) bool {
			return v.ID == id && v.History == nil && v.Position >= wanted.GetPosition()
		}
		if slices.ContainsFunc(chats, isWhole) {
			answer.Chats = append(answer.Chats, wanted.GetId())
		}
	}
	m.cfg.Node.Send(from, &wire.AccountNews{MoveAnswer: answer})
	return nil
}

// adopt persists the seed last, so that a crash repeats the rest.
func (m *Mover) adopt(ask *wire.MoveAsk) error {
	if ask.GetStoresAccountFile() {
		if err := m.cfg.Node.AdoptAccountFile(); err != nil {
			return err
		}
	}
	return m.cfg.Me.AdoptSeed(ask.GetSeed(), ask.GetWordsSaved())
}

func (m *Mover) liveChats(ctx context.Context) ([]demes.ChatView, error) {
	all, err := m.cfg.Node.Chats(ctx)
	return slices.DeleteFunc(all, func(v demes.ChatView) bool { return v.Phase != demes.PhaseLive }), err
}

func (m *Mover) holdsOnlyVote(v demes.ChatView) bool {
	isOtherVoter := func(one demes.MemberView) bool { return one.Council && one.Device != m.cfg.Me.Device.String() }
	return !slices.ContainsFunc(v.Members, isOtherVoter)
}

// lacks reports whether the new device has not said that it has all of a chat.
func lacks(answer *wire.MoveAnswer, v demes.ChatView) bool {
	return !slices.ContainsFunc(answer.GetChats(), func(id []byte) bool { return demes.ChatID(wire.HashOf(id)).String() == v.ID })
}

// unsentCauses are those with which a message or file is only on this device.
var unsentCauses = []demes.StatusCause{demes.StatusUnsent, demes.StatusPosting, demes.StatusFilesLater, demes.StatusFilesTomorrow}

// View returns how far the move from this device is, or nil unless the user has confirmed a device for one.
func (m *Mover) View(ctx context.Context) (*demes.MoveView, error) {
	now, answer := m.snapshot()
	if now.To.IsZero() {
		return nil, nil
	}
	v := &demes.MoveView{Device: now.To.String(), HasWords: now.HasWords, Finishing: now.IsFinishing, Linked: m.cfg.Node.IsUp(now.To)}
	if m.cfg.Node.IsRevoked(m.cfg.Me.Device) {
		v.Done = now.IsFinishing
		return v, nil
	}
	chats, err := m.liveChats(ctx)
	for _, chat := range chats {
		wait := demes.MoveWait{Chat: chat.ID, Title: chat.Title}
		switch {
		case lacks(answer, chat):
			wait.For = demes.MoveWaitsForHistory
		case slices.Contains(unsentCauses, chat.StatusCause()):
			wait.For = demes.MoveWaitsForUnsent
		case m.holdsOnlyVote(chat):
			wait.For = demes.MoveWaitsForVote
		default:
			continue
		}
		v.Waits = append(v.Waits, wait)
	}
	return v, err
}
