// Package move moves an account to a new device (spec/members.md#moving). The new device is first added like any other.
// Once the two have a link, the old one passes the seed and its only votes. The new one fetches what only the old one
// has, and at last revokes it. Unshared imports travel that way between any two devices of an account (imports.go).
//
//	old device: Mover.Review ─ MoveAsk ──▶ Mover.Review: new device
//	                         ◀─ MoveAnswer ─
//	            Mover.Serve  ◀─ MoveFetch ─ heir
package move

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var valueMove = storekey.NewProfile("move", storekey.OfDevice, storekey.DeletedOnRestore)

var errNoMove = demes.Problem(demes.CodeWrongPhase, "No move is under way", "Begin one, and confirm the new device.")

var errNoWordsYet = demes.Problem(demes.CodeWrongPhase, "The new device does not have your 24 words yet", "Keep DeMes open on both devices.")

var errMayNotFetch = errors.New("the device may not fetch this")

// Node gives the Mover access to the node.
type Node interface {
	// IsRevoked reports whether the account has revoked a device.
	IsRevoked(demes.DeviceID) bool
	IsUp(demes.DeviceID) bool
	// LinkedOwnDevices returns the account's other devices that are connected, and not revoked.
	LinkedOwnDevices() []demes.DeviceID
	Send(to demes.DeviceID, news *wire.AccountNews)
}

// Config holds the dependencies of a Mover.
type Config struct {
	Values  profile.Values
	Me      *profile.Profile
	Node    Node
	Chats   Chats
	Imports Imports

	Handover func(ctx context.Context, id demes.ChatID, to demes.DeviceID) error
	// InheritScheduled makes this device the sender of the old one's scheduled texts.
	InheritScheduled func(ctx context.Context, from demes.DeviceID) error
	RevokeDevice     func(ctx context.Context, device demes.DeviceID) error

	OnChanged func()                // the view may have changed
	OnActive  func(context.Context) // the result of IsActive has changed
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
	cfg      Config
	heir     *heir
	imports  *importSync
	incoming incoming
	work     *workers
	isActive atomic.Bool

	mu        sync.Mutex
	record    record
	progress  map[demes.ChatID]*wire.MoveAnswer_Chat // in the new device's last answer; nil: none since the start
	witnessed map[demes.ChatID]bool                  // see isWitnessed
	asks      map[demes.DeviceID]*wire.MoveAsk       // that wait for the next review
}

// Open loads the move that is under way, if any. One that cannot be read is dropped.
func Open(cfg Config) *Mover {
	m := &Mover{cfg: cfg, work: newWorkers(), witnessed: map[demes.ChatID]bool{}, asks: map[demes.DeviceID]*wire.MoveAsk{}}
	m.imports = newImportSync(cfg, m.work)
	m.heir = newHeir(cfg, m.work, m.imports)
	if err := profile.LoadJSON(cfg.Values, valueMove, &m.record); err != nil {
		cfg.Log.Warn("a move to a new device cannot be read", "err", err)
	}
	return m
}

// Close stops fetching. Review must not run any more.
func (m *Mover) Close() { m.work.close() }

// IsSuccessor reports whether the account is moving from this device to d.
func (m *Mover) IsSuccessor(d demes.DeviceID) bool {
	now, _ := m.snapshot()
	return now.To == d && !m.cfg.Node.IsRevoked(d)
}

// IsActive reports whether this device is connected to the other one of a move, which needs both to stay open.
func (m *Mover) IsActive() bool { return m.isActive.Load() }

// Serve writes what a device requests of a chat. The successor may have anything, and the account's other devices imports.
func (m *Mover) Serve(ctx context.Context, from demes.DeviceID, id demes.ChatID, fetch *wire.MoveFetch, to io.Writer) error {
	if file := fetch.GetImport(); len(file) > 0 && slices.Contains(m.cfg.Node.LinkedOwnDevices(), from) {
		return m.cfg.Chats.Write(ctx, id, &wire.MoveFetch{Import: file}, to)
	}
	if !m.IsSuccessor(from) {
		return errMayNotFetch
	}
	return m.cfg.Chats.Write(ctx, id, fetch, to)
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
	m.progress = nil
	clear(m.witnessed)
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

func (m *Mover) snapshot() (record, map[demes.ChatID]*wire.MoveAnswer_Chat) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record, m.progress
}

// IsForMover reports whether news is for Step.
func IsForMover(news *wire.AccountNews) bool {
	return news.GetMoveAsk() != nil || news.GetMoveAnswer() != nil || news.GetImportOffer() != nil
}

// Step queues what a peer has sent. It does not block, and reports whether a review should follow.
func (m *Mover) Step(from demes.DeviceID, news *wire.AccountNews) (isUrgent bool) {
	if offer := news.GetImportOffer(); offer != nil {
		m.imports.queue(from, offer)
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if answer := news.GetMoveAnswer(); answer != nil && from == m.record.To {
		m.progress = map[demes.ChatID]*wire.MoveAnswer_Chat{} // a new map, because snapshots share it
		for _, one := range answer.GetProgress() {
			m.progress[chatOf(one.GetId())] = one
		}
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
	defer m.updateActive(ctx)
	if m.cfg.Node.IsRevoked(m.cfg.Me.Device) {
		return
	}
	m.imports.review()
	for from, ask := range asks {
		if err := m.receive(ctx, from, ask); err != nil {
			m.cfg.Log.Warn("the move from another device does not go on", "from", from.Short(), "err", err)
		}
	}
	if err := m.send(ctx); err != nil {
		m.cfg.Log.Warn("the move to a new device does not go on", "err", err)
	}
}

// updateActive recomputes IsActive, and reports its changes and those of the incoming move.
func (m *Mover) updateActive(ctx context.Context) {
	if m.incoming.update(m.cfg.Node) {
		m.cfg.OnChanged()
	}
	now, _ := m.snapshot()
	isSending := !now.To.IsZero() && m.cfg.Node.IsUp(now.To) && !m.cfg.Node.IsRevoked(m.cfg.Me.Device)
	isActive := isSending || m.incoming.isLinked()
	if m.isActive.Swap(isActive) != isActive {
		m.cfg.OnActive(ctx)
	}
}

// send is the old device's side.
func (m *Mover) send(ctx context.Context) error {
	now, progress := m.snapshot()
	if now.To.IsZero() {
		return nil
	}
	if m.cfg.Node.IsRevoked(now.To) {
		return m.Cancel()
	}
	if !now.HasWords && confirmsWords(progress) {
		if err := m.recordHasWords(now); err != nil {
			return err
		}
	}
	if !m.cfg.Node.IsUp(now.To) {
		return nil
	}
	chats, err := m.cfg.Chats.List(ctx)
	if err != nil {
		return err
	}
	account, err := m.cfg.Me.View()
	if err != nil {
		return err
	}
	ask := &wire.MoveAsk{Seed: m.cfg.Me.Seed(), WordsSaved: account.WordsSaved, Finish: now.IsFinishing}
	for _, chat := range chats {
		manifest := chat.manifestVersion()
		ask.Chats = append(ask.Chats, &wire.MoveAsk_Chat{
			Id: chat.Key[:], Position: chat.Position, IsClosed: chat.isClosed(), Manifest: manifest[:],
			Preferences: chat.Preferences[:], Wait: putWait(m.waitOf(chat, progress[chat.Key])),
		})
		if !chat.isClosed() && m.needsOwnVote(chat) && progress[chat.Key].GetIsWhole() {
			m.passVote(ctx, chat, now.To)
		}
	}
	m.cfg.Node.Send(now.To, &wire.AccountNews{MoveAsk: ask})
	return nil
}

// confirmsWords reports whether an answer shows that the new device has persisted the seed. progress is nil without one.
func confirmsWords(progress map[demes.ChatID]*wire.MoveAnswer_Chat) bool {
	for _, one := range progress {
		if !one.GetLacksSpace() {
			return true
		}
	}
	return progress != nil && len(progress) == 0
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

// receive is the new device's side. Until the seed is persisted, it can only answer that every chat lacks space.
func (m *Mover) receive(ctx context.Context, from demes.DeviceID, ask *wire.MoveAsk) error {
	if m.cfg.Node.IsRevoked(from) {
		return nil
	}
	if !m.cfg.Me.HasWords() {
		err := m.cfg.Me.AdoptSeed(ask.GetSeed(), ask.GetWordsSaved())
		if isDiskFull(err) && len(ask.GetChats()) > 0 {
			m.incoming.record(from, m.cfg.Me.Device, ask, false)
			m.cfg.Node.Send(from, &wire.AccountNews{MoveAnswer: answerWithoutSpace(ask)})
		}
		if err != nil {
			return err
		}
		m.cfg.OnChanged()
	}
	m.incoming.record(from, m.cfg.Me.Device, ask, true)
	if !ask.GetFinish() {
		m.cfg.Node.Send(from, &wire.AccountNews{MoveAnswer: m.heir.answer(from, ask)})
		return nil
	}
	if err := m.cfg.InheritScheduled(ctx, from); err != nil {
		return err
	}
	return m.cfg.RevokeDevice(ctx, from)
}

func isDiskFull(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeStorageFull}) }

func answerWithoutSpace(ask *wire.MoveAsk) *wire.MoveAnswer {
	answer := &wire.MoveAnswer{}
	for _, chat := range ask.GetChats() {
		answer.Progress = append(answer.Progress, &wire.MoveAnswer_Chat{Id: chat.GetId(), LacksSpace: true})
	}
	return answer
}
