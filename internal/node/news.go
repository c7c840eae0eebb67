package node

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// eventAccount tells pages that the user's devices have changed.
	eventAccount = "account"
	// newsPause is the least time between two rounds of news: many devices connect at once.
	newsPause = 100 * time.Millisecond
	// newsAgain is the wait before news that could not be sent or stored is tried again.
	newsAgain = 2 * time.Second
	// maxElsewhere bounds the user's devices that one other device can tell of.
	maxElsewhere = 2 * ledger.MaxDevices
)

// news tells each connected device the facts about accounts that concern it, and takes what they tell
// (docs/protocol.md#revocations). A connection loses no frames while it lasts, so each gets the news once,
// and again when it has changed. Mostly there is none, and nothing is sent.
type news struct {
	chats *chats
	due   chan struct{} // holds a token when the news for somebody may have changed
	quit  chan struct{}
	done  chan struct{}

	mu   sync.Mutex
	told map[demes.DeviceID]*toldOver          // by connected device
	own  map[demes.DeviceID][]*wire.DeviceCert // the user's devices in chats without this one, by who said so
}

// toldOver is what was sent over one connection. Only the goroutine of the news uses it.
type toldOver struct {
	hash demes.Hash // zero: nothing
}

func newNews(cs *chats) *news {
	return &news{
		chats: cs, due: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
		told: map[demes.DeviceID]*toldOver{}, own: map[demes.DeviceID][]*wire.DeviceCert{},
	}
}

// close returns when no news is sent any more.
func (n *news) close() {
	close(n.quit)
	<-n.done
}

func (n *news) wake() {
	select {
	case n.due <- struct{}{}:
	default:
	}
}

// connected notes a new connection, over which nothing was told yet.
func (n *news) connected(device demes.DeviceID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.told[device] = &toldOver{}
	n.wake()
}

// ownChanged tells pages and the user's other devices that these have changed.
func (n *news) ownChanged() {
	n.chats.hub.Publish(demes.LiveEvent{Type: eventAccount})
	n.wake()
}

// revoked tells everybody of a new revocation. Each chat takes it before its next input.
func (n *news) revoked() {
	for _, r := range n.chats.running() {
		r.inbox.wake()
	}
	n.ownChanged()
}

func (n *news) run() {
	defer close(n.done)
	for {
		select {
		case <-n.quit:
			return
		case <-n.due:
		}
		pause := newsPause
		if !n.round() {
			pause = newsAgain
			n.wake()
		}
		select {
		case <-n.quit:
			return
		case <-time.After(pause):
		}
	}
}

// round sends each connected device its news, if that has changed. It reports whether all is sent and stored.
func (n *news) round() (done bool) {
	done = n.chats.revocations.Save() == nil
	n.mu.Lock()
	maps.DeleteFunc(n.told, func(d demes.DeviceID, _ *toldOver) bool { return !n.chats.links.IsUp(d) })
	connections := maps.Clone(n.told)
	n.mu.Unlock()
	if len(connections) == 0 {
		return done
	}
	all := n.chats.directory()
	for device, told := range connections {
		done = n.send(device, told, n.newsFor(device, all)) && done
	}
	return done
}

// newsFor returns what a device may know: the revocations of the people whom it has in common with this one,
// and what concerns its own account. A revoked device learns only that it is.
func (n *news) newsFor(device demes.DeviceID, all directory) *wire.AccountNews {
	out, account := &wire.AccountNews{}, all.accounts[device]
	revoked := n.chats.revocations.Has(account, device) || n.chats.revocations.Has(n.chats.me.Account, device)
	for _, one := range n.chats.revocations.All() {
		if who := wire.Certified(one.GetRevoked()); who.Device == device || !revoked && all.knows(device, who.Account) {
			out.Revocations = append(out.Revocations, one)
		}
	}
	if revoked {
		return out
	}
	devices := all.people[account]
	for _, d := range demes.SortedDevices(devices) {
		if !all.meet(device, d) && !n.chats.revocations.Has(account, d) && len(out.Elsewhere) < maxElsewhere {
			out.Elsewhere = append(out.Elsewhere, wire.BareCert(devices[d]))
		}
	}
	if n.chats.me.Owns(all.people[n.chats.me.Account][device]) {
		out.Names = n.chats.deviceNames.All()
	}
	return out
}

// send sends news unless the device has it, in as many frames as the revocations need.
func (n *news) send(to demes.DeviceID, told *toldOver, all *wire.AccountNews) (sent bool) {
	var hash demes.Hash
	if raw := wire.Marshal(all); len(raw) > 0 {
		hash = demes.Sum(raw)
	}
	if hash == told.hash {
		return true
	}
	for rest, more := all.GetRevocations(), true; more; more = len(rest) > 0 {
		part := min(len(rest), wire.MaxNews)
		all.Revocations, rest = rest[:part], rest[part:]
		if !n.chats.transport.Send(to, wire.Marshal(&wire.Frame{News: all})) {
			return false
		}
	}
	told.hash = hash
	return true
}

// hear takes the news of a connected device. Revocations hold for the frames that follow them.
func (n *news) hear(from demes.DeviceID, sent *wire.AccountNews) {
	cs := n.chats
	all := sync.OnceValue(cs.directory)
	learned, err := cs.revocations.Learn(sent.GetRevocations(), func(a demes.AccountID) bool { return a == cs.me.Account || all().people[a] != nil })
	if err != nil {
		cs.log.Debug("a revocation was refused", "from", from.Short(), "err", err)
	}
	if learned {
		if err := cs.revocations.Save(); err != nil {
			cs.log.Error("a revocation is not stored yet", "err", err)
		}
		n.revoked()
	}
	if cs.revocations.Has(cs.me.Account, from) {
		return
	}
	renamed, err := cs.deviceNames.Learn(from, sent.GetNames())
	if err != nil {
		cs.log.Warn("the names of devices cannot be stored", "err", err)
	}
	if n.noteElsewhere(from, sent.GetElsewhere()) || renamed {
		n.ownChanged()
	}
}

// noteElsewhere notes which of the user's devices another device has in chats without this one. It reports
// whether there are or were any.
func (n *news) noteElsewhere(from demes.DeviceID, certs []*wire.DeviceCert) (any bool) {
	var own []*wire.DeviceCert
	for _, cert := range certs[:min(len(certs), maxElsewhere)] {
		if n.chats.me.Owns(cert) {
			own = append(own, wire.BareCert(cert))
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	any = len(own) > 0 || len(n.own[from]) > 0
	if n.own[from] = own; len(own) == 0 {
		delete(n.own, from)
	}
	return any
}

// elsewhere returns the user's devices that others have said to be in their chats, since the program started.
func (n *news) elsewhere() []*wire.DeviceCert {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(n.own))...)
}
