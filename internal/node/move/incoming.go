package move

import (
	"reflect"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// cancelTimeout is after how long a move counts as cancelled if its old device is connected, and does not ask.
const cancelTimeout = 30 * time.Second

// incoming is what the new device shows: the old one's waits, as of its last ask. It is not persisted.
type incoming struct {
	mu        sync.Mutex
	from      demes.DeviceID
	deadline  time.Time       // of the next ask
	latest    *demes.MoveView // nil: there is no move
	published *demes.MoveView // never modified
}

// IncomingView returns how far the move to this device is, or nil if there is none.
func (m *Mover) IncomingView() *demes.MoveView {
	m.incoming.mu.Lock()
	defer m.incoming.mu.Unlock()
	return m.incoming.published
}

func (in *incoming) record(from, self demes.DeviceID, ask *wire.MoveAsk, hasWords bool) {
	v := &demes.MoveView{Device: self.String(), HasWords: hasWords, Finishing: ask.GetFinish()}
	for _, chat := range ask.GetChats() {
		if wait := chat.GetWait(); wait != nil {
			v.Waits = append(v.Waits, demes.MoveWait{
				Chat: chatOf(chat.GetId()).String(), Title: wait.GetTitle(), For: demes.MoveWaitCause(wait.GetCause()),
				Files: int(wait.GetFiles()), People: peopleOf(wait),
			})
		}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.from, in.deadline, in.latest = from, time.Now().Add(cancelTimeout), v
}

// update publishes the latest state, and reports whether that has changed.
func (in *incoming) update(node Node) (hasChanged bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.latest == nil {
		return false
	}
	next := new(*in.latest)
	next.Linked = node.IsUp(in.from)
	if !next.Linked {
		in.deadline = time.Now().Add(cancelTimeout)
	}
	if node.IsRevoked(in.from) || time.Now().After(in.deadline) {
		in.latest, next = nil, nil
	}
	hasChanged = !reflect.DeepEqual(next, in.published)
	in.published = next
	return hasChanged
}

func (in *incoming) isLinked() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.published != nil && in.published.Linked
}

// putWait returns nil for a chat that is ready.
func putWait(wait demes.MoveWait) *wire.MoveWait {
	if wait.For == "" {
		return nil
	}
	return &wire.MoveWait{Title: wait.Title, Cause: string(wait.For), Files: uint32(wait.Files), People: wait.Names()}
}

func peopleOf(wait *wire.MoveWait) *[]string {
	if len(wait.GetPeople()) == 0 {
		return nil
	}
	return new(wait.GetPeople())
}
