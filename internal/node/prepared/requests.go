package prepared

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var valueRequests = storekey.NewProfile("prepared joins", storekey.OfDevice, storekey.DeletedOnRestore)

const (
	// maxListed bounds the links that count in one list.
	maxListed = 3
	// maxPerMaker bounds the requests for one device's chats. This device does not learn which of them were used for
	// others, so the oldest is evicted.
	maxPerMaker = 8
	// maxRequests bounds all of them.
	maxRequests = 2 * MaxDevices * maxPerMaker
)

// request is this device's part in another's prepared chat. It is stored as JSON under its field names.
type request struct {
	Maker    demes.DeviceID
	Home     demes.ChatID // in which it is answered
	Chat     demes.ChatID
	Secret   []byte // of the invite
	Suite    uint32
	NotAfter int64 // Unix ms

	Keys     []byte `json:",omitempty"` // the secrets of its key package
	Letter   []byte `json:",omitempty"` // until it is posted
	PostedAt int64  `json:",omitempty"` // Unix ms; 0: the answer is due
	IsMade   bool   `json:",omitempty"` // Keys and Letter are set, unless the maker is blocked
}

// Requests answers the lists of other devices. It is safe for concurrent use.
type Requests struct {
	cfg Config

	mu      sync.Mutex
	all     []*request // oldest first; only the goroutine that calls Step and Review changes them
	isDirty bool
	hasLost bool // secrets were dropped since the last save
}

// OpenRequests loads the requests. A copied profile replaces them, because the original may have used their keys.
func OpenRequests(cfg Config) (*Requests, error) {
	rs := &Requests{cfg: cfg, all: load[*request](cfg, valueRequests)}
	if cfg.IsCopy {
		for _, r := range rs.all {
			rs.reset(r)
		}
	}
	return rs, rs.persist()
}

// reset drops a request's keys, and makes a new answer due.
func (rs *Requests) reset(r *request) {
	rs.isDirty, rs.hasLost = true, rs.hasLost || r.Keys != nil
	r.Keys, r.Letter, r.PostedAt, r.IsMade = nil, nil, 0, false
}

func (rs *Requests) persist() error {
	if !rs.isDirty {
		return nil
	}
	err := save(rs.cfg, valueRequests, rs.all, rs.hasLost)
	if err == nil {
		rs.isDirty, rs.hasLost = false, false
	}
	return err
}

func (rs *Requests) deleteFunc(matches func(*request) bool) {
	before := len(rs.all)
	rs.all = slices.DeleteFunc(rs.all, matches)
	if len(rs.all) < before {
		rs.isDirty, rs.hasLost = true, true
	}
}

// KeysFor returns the secrets of the key package with which this device has asked to join the chat of an offered link,
// or nil. They also fit a renewed link, and that of another member.
func (rs *Requests) KeysFor(link *wire.Link) []byte {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.all {
		if bytes.Equal(r.Chat[:], link.GetChat()) && r.Keys != nil {
			return r.Keys
		}
	}
	return nil
}

// Step handles a list. Review answers it once its sender is in a home chat, which a new member may learn only later.
func (rs *Requests) Step(from demes.DeviceID, m *wire.Prepared) {
	now := rs.cfg.Now().Wall
	rs.mu.Lock()
	defer rs.mu.Unlock()
	var listed []*request
	for _, link := range m.GetLinks()[:min(len(m.GetLinks()), maxListed)] {
		id, isChat := wire.Bytes32(link.GetChat())
		if !isChat || len(link.GetSecret()) != 16 {
			continue
		}
		notAfter := min(link.GetNotAfterMs(), now+requestLifetime)
		listed = append(listed, rs.add(&request{Maker: from, Chat: id, Secret: link.GetSecret(), Suite: link.GetSuite(), NotAfter: notAfter}))
	}
	rs.deleteFunc(func(r *request) bool { return r.Maker == from && !r.IsMade && !slices.Contains(listed, r) }) // of an earlier list
	rs.evict(from)
}

// add returns the request for a listed chat. An answer that the maker has missed is made anew.
func (rs *Requests) add(listed *request) *request {
	at := slices.IndexFunc(rs.all, func(r *request) bool { return r.Maker == listed.Maker && r.Chat == listed.Chat })
	if at < 0 {
		rs.all, rs.isDirty = append(rs.all, listed), true
		return listed
	}
	r := rs.all[at]
	if r.PostedAt != 0 && rs.cfg.Now().Wall-r.PostedAt > dispatchTTL {
		rs.reset(r)
	}
	return r
}

// evict deletes the oldest requests beyond the limits, the unanswered first.
func (rs *Requests) evict(maker demes.DeviceID) {
	ofMaker := slices.DeleteFunc(slices.Clone(rs.all), func(r *request) bool { return r.Maker != maker })
	unanswered := slices.DeleteFunc(slices.Clone(rs.all), func(r *request) bool { return r.IsMade || r.Maker == maker })
	excess := slices.Concat(ofMaker[:max(0, len(ofMaker)-maxPerMaker)], slices.Concat(unanswered, rs.all)[:max(0, len(rs.all)-maxRequests)])
	rs.deleteFunc(func(r *request) bool { return slices.Contains(excess, r) })
}

// Review posts the answers that are due, and deletes the requests that have expired or that a join has taken over. Call
// it every few seconds.
func (rs *Requests) Review(ctx context.Context) {
	due, err := rs.makeAnswers()
	if err != nil {
		rs.cfg.Log.Warn("the requests for prepared chats are not stored", "err", err)
		return
	}
	for _, r := range due {
		rs.post(ctx, r)
	}
}

// makeAnswers returns the requests that have to be posted, once their secrets are durable.
func (rs *Requests) makeAnswers() (due []*request, _ error) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.deleteFunc(func(r *request) bool { return r.NotAfter < rs.cfg.Now().Wall || rs.cfg.Chats.Has(r.Chat) })
	if !slices.ContainsFunc(rs.all, func(r *request) bool { return r.PostedAt == 0 }) {
		return nil, rs.persist()
	}
	homes := rs.cfg.Chats.Homes()
	for _, r := range rs.all {
		at := slices.IndexFunc(homes, func(h Home) bool { return h.has(r.Maker) })
		if r.PostedAt == 0 && at >= 0 {
			r.Home = homes[at].Chat
			rs.make(r, homes[at].Others[r.Maker])
			due = append(due, r)
		}
	}
	return due, rs.persist()
}

// make signs a request unless that is done. A blocked person gets an empty answer, after which its page looks as usual.
// So does a link that this device cannot use.
func (rs *Requests) make(r *request, maker demes.AccountID) {
	if r.IsMade {
		return
	}
	r.IsMade, rs.isDirty = true, true
	if !rs.cfg.IsBlocked(maker) {
		link := &wire.Link{Chat: r.Chat[:], Account: maker[:], Secret: r.Secret, NotAfterMs: r.NotAfter, Suite: r.Suite, Contacts: []*wire.Contact{{Device: r.Maker[:]}}}
		r.Letter, r.Keys, _ = rs.cfg.Chats.Ask(link)
	}
}

// post queues an answer, and records when a relay has it.
func (rs *Requests) post(ctx context.Context, r *request) {
	topic, posted := "prepared "+r.Chat.String(), make(chan bool, 1)
	frame := &wire.Frame{Kind: &wire.Frame_PreparedJoin{PreparedJoin: &wire.PreparedJoin{Chat: r.Chat[:], Letter: r.Letter}}}
	answer := dispatch.Dispatch{To: r.Maker, Topic: topic, Version: demes.Sum(r.Letter), Frame: frame, TTL: dispatchTTL}
	rs.cfg.Chats.Mail(ctx, r.Home, func(q *dispatch.Queue) {
		q.Send(answer)
		if q.IsPosted(answer.To, topic) {
			q.Withdraw(answer.To, topic) // nothing would confirm it; the maker lists the chat again
			posted <- true
		}
	})
	if len(posted) > 0 {
		rs.mu.Lock()
		defer rs.mu.Unlock()
		r.Letter, r.PostedAt, rs.isDirty = nil, rs.cfg.Now().Wall, true
	}
}
