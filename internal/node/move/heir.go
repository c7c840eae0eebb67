package move

import (
	"context"
	"io"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxPart limits a manifest or a value, in bytes: about a million files or deletions, or twice a mini app's databases.
const maxPart = 48 << 20

// heir is the new device's side of the chats. It runs one pass over them at a time, in a goroutine of its own, because
// a copy or an import can take minutes. Each pass finds out what is left to do.
type heir struct {
	cfg     Config
	work    *workers
	imports *importSync

	manifests map[demes.ChatID]*manifest // only the running pass uses it

	mu        sync.Mutex
	isRunning bool
	progress  map[demes.ChatID]*wire.MoveAnswer_Chat
}

// manifest is what only the old device knows of a chat.
type manifest struct {
	*wire.MoveManifest
	version demes.Hash
	files   []demes.Hash
	// isApplied is set once it has been applied to the whole history.
	isApplied bool
}

func newHeir(cfg Config, work *workers, imports *importSync) *heir {
	return &heir{cfg: cfg, work: work, imports: imports, manifests: map[demes.ChatID]*manifest{}, progress: map[demes.ChatID]*wire.MoveAnswer_Chat{}}
}

// answer returns the progress so far, and starts a pass unless one is running.
func (h *heir) answer(from demes.DeviceID, ask *wire.MoveAsk) *wire.MoveAnswer {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.isRunning {
		h.isRunning = true
		h.work.group.Go(func() { h.run(from, ask) })
	}
	answer := &wire.MoveAnswer{}
	for _, wanted := range ask.GetChats() {
		if one := h.progress[chatOf(wanted.GetId())]; one != nil {
			answer.Progress = append(answer.Progress, one)
		}
	}
	return answer
}

func chatOf(raw []byte) demes.ChatID { return demes.ChatID(wire.HashOf(raw)) }

// run is one pass. An error pauses only its chat, until the next pass.
func (h *heir) run(from demes.DeviceID, ask *wire.MoveAsk) {
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.isRunning = false
	}()
	list, err := h.cfg.Chats.List(h.work.ctx)
	if err != nil {
		return
	}
	own := map[demes.ChatID]*Chat{}
	for i := range list {
		own[list[i].Key] = &list[i]
	}
	for _, wanted := range ask.GetChats() {
		id := chatOf(wanted.GetId())
		progress, err := h.advance(from, wanted, own[id])
		if err != nil && h.work.ctx.Err() == nil {
			h.cfg.Log.Warn("a chat does not move yet", "chat", id.Short(), "err", err)
		}
		if isDiskFull(err) {
			progress = &wire.MoveAnswer_Chat{Id: wanted.GetId(), LacksSpace: true}
		}
		h.mu.Lock()
		h.progress[id] = progress
		h.mu.Unlock()
	}
}

// advance does what can be done for one chat, and returns its progress. own is nil if this device lacks the chat.
func (h *heir) advance(from demes.DeviceID, wanted *wire.MoveAsk_Chat, own *Chat) (*wire.MoveAnswer_Chat, error) {
	ctx, cancel := context.WithCancel(h.work.ctx) // closes the streams
	defer cancel()
	id, chats := chatOf(wanted.GetId()), h.cfg.Chats
	progress := &wire.MoveAnswer_Chat{Id: wanted.GetId(), Manifest: wanted.GetManifest()}
	switch {
	case chats.IsDeleted(id):
		progress.IsWhole = true
		return progress, nil
	case own == nil && wanted.GetIsClosed():
		copied, err := chats.Fetch(ctx, from, id, &wire.MoveFetch{Copy: true})
		if err != nil {
			return nil, err
		}
		return nil, chats.AddCopy(ctx, id, copied)
	case own == nil:
		return nil, nil // it enters like any further device
	}
	m, err := h.manifestOf(ctx, from, id, wire.HashOf(wanted.GetManifest()))
	if err != nil {
		return nil, err
	}
	hasHistory := wanted.GetIsClosed() || hasHistoryOf(*own, wanted)
	if !m.isApplied {
		if err := h.apply(ctx, from, *own, m); err != nil {
			return nil, err
		}
		m.isApplied = hasHistory
	}
	hasPreferences := wanted.GetIsClosed() || own.Preferences == wire.HashOf(wanted.GetPreferences())
	progress.IsWhole = hasHistory && hasPreferences
	progress.WitnessedIndex = own.WitnessedIndex
	missing, lacksSpace := chats.InheritFiles(from, id, m.files)
	progress.MissingFiles, progress.LacksSpace = uint32(missing), lacksSpace
	return progress, nil
}

// hasHistoryOf reports whether this device has as much of a live chat's log and contents as it can get from the old one.
func hasHistoryOf(own Chat, wanted *wire.MoveAsk_Chat) bool {
	return own.History == nil && own.Position >= wanted.GetPosition() && !own.IsFetching
}

// manifestOf returns a chat's manifest, and fetches it unless this version is cached.
func (h *heir) manifestOf(ctx context.Context, from demes.DeviceID, id demes.ChatID, version demes.Hash) (*manifest, error) {
	if cached := h.manifests[id]; cached != nil && cached.version == version {
		return cached, nil
	}
	raw, err := h.read(ctx, from, id, &wire.MoveFetch{})
	if err != nil {
		return nil, err
	}
	m := &manifest{MoveManifest: &wire.MoveManifest{}, version: version}
	if err := wire.Unmarshal(raw, m.MoveManifest); err != nil {
		return nil, err
	}
	for file := range slices.Chunk(m.GetFiles(), len(demes.Hash{})) {
		m.files = append(m.files, wire.HashOf(file))
	}
	h.manifests[id] = m
	return m, nil
}

// read fetches a part of a chat into memory.
func (h *heir) read(ctx context.Context, from demes.DeviceID, id demes.ChatID, fetch *wire.MoveFetch) ([]byte, error) {
	response, err := h.cfg.Chats.Fetch(ctx, from, id, fetch)
	if err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(response, maxPart+1))
	if len(raw) > maxPart {
		return nil, wire.ErrTooLarge
	}
	return raw, err
}

// apply repeats a manifest's deletions, and stores its holders, imports and values.
func (h *heir) apply(ctx context.Context, from demes.DeviceID, own Chat, m *manifest) error {
	if err := h.cfg.Chats.Erase(ctx, own.Key, m.MoveManifest); err != nil {
		return err
	}
	if !own.isClosed() { // a copy has them
		if err := h.cfg.Chats.InheritReceipts(ctx, own.Key, m.MoveManifest); err != nil {
			return err
		}
	}
	h.cfg.Chats.InheritHolders(own.Key, m.GetHolders())
	for _, file := range m.GetImports() {
		if err := h.imports.fetch(ctx, from, own.Key, wire.HashOf(file)); err != nil {
			return err
		}
	}
	return h.inheritValues(ctx, from, own, m.GetValues())
}
