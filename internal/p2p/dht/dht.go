// Package dht keeps and finds small signed records in the BitTorrent DHT, which
// belongs to nobody (BEP 5, 42 and 44).
//
// Its one idea: a guest. It asks and stores, and answers nobody (BEP 43), so that
// no stranger's traffic comes to a member's computer. It has no socket: it is given
// packets and a way to send them, because the address outside that others see must be
// that of the socket on which members are awaited.
//
//	dht.go       Get and Put
//	walk.go      the way to the nodes whose ids are closest to a record's
//	known.go     where a walk begins
//	question.go  one question and its answer
//	outside.go   where the nodes see this socket
package dht

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/p2p/dht/krpc"
)

const (
	// MaxValue bounds a record, in bytes (BEP 44, less its length).
	MaxValue = 990
	// copies is how many nodes keep a record, and how many a node names in an answer.
	copies = 8
)

var (
	// ErrNotFound says that nobody has the record.
	ErrNotFound = errors.New("no such record in the DHT")

	errSilent  = errors.New("nobody of the DHT answers")
	errNotKept = errors.New("the record is not found where it was stored")
)

// Client asks the DHT. Its methods may be called from several goroutines.
type Client struct {
	send  func(packet []byte, to netip.AddrPort) error
	self  krpc.ID
	entry entry

	mu      sync.Mutex
	waiting map[string]question // by transaction id; only those of calls under way
	known   known
	outside outside
}

// New makes a client. entries names nodes to begin with, when no known one answers.
func New(send func([]byte, netip.AddrPort) error, entries func(context.Context) []netip.AddrPort) *Client {
	c := &Client{send: send, entry: entry{resolve: entries, turn: make(chan struct{}, 1)}, waiting: map[string]question{}}
	_, _ = rand.Read(c.self[:]) // never fails
	return c
}

// Get finds the newest record of a key. The walk takes seconds, so found gets each record that is
// newer than the one before as soon as a node has sent it; it may be nil.
func (c *Client) Get(ctx context.Context, key ed25519.PublicKey, found func(value []byte)) (newest []byte, err error) {
	w := newWalk(key)
	w.found = found
	if err := c.lookup(ctx, w); err != nil {
		return nil, err
	}
	if w.newest == nil {
		return nil, ErrNotFound
	}
	return w.newest.Value, nil
}

// Put stores a record, of at most MaxValue bytes, in the place of the one before. It stays for
// about two hours. Put succeeds only if the record is then found from afar, as others look for it.
// It calls value when it has found the nodes, so that the record can say where these see this socket.
func (c *Client) Put(ctx context.Context, key ed25519.PrivateKey, value func() []byte) error {
	public := key.Public().(ed25519.PublicKey)
	w := newWalk(public)
	if err := c.lookup(ctx, w); err != nil {
		return err
	}
	record := krpc.Record{Value: value(), Seq: time.Now().Unix()}
	if len(record.Value) > MaxValue {
		return errors.New("the record is too long for the DHT")
	}
	if w.newest != nil {
		record.Seq = max(record.Seq, w.newest.Seq+1) // also when this clock was put back
	}
	c.store(ctx, w.holders(), key, record)
	if w.isStuck() { // the check would begin at the same few nodes, and find it there
		return errNotKept
	}
	return c.check(ctx, public, record)
}

// store gives a record to some nodes, and waits until they have answered.
func (c *Client) store(ctx context.Context, holders []*candidate, key ed25519.PrivateKey, r krpc.Record) {
	public, signature := string(key.Public().(ed25519.PublicKey)), string(ed25519.Sign(key, r.Signed()))
	b := c.newBatch(len(holders))
	defer b.end()
	for _, n := range holders {
		b.ask(ctx, n.At, "put", krpc.Dict{"k": public, "seq": r.Seq, "sig": signature, "token": n.token, "v": string(r.Value)})
	}
	b.collect(ctx, answerTime)
}

// check looks for a record on another way than the one by which it was stored. If that way
// ends at other nodes, the next Put knows them.
func (c *Client) check(ctx context.Context, key ed25519.PublicKey, r krpc.Record) error {
	w := newWalk(key)
	c.mu.Lock()
	w.begin(c.known.farFrom(w.to))
	c.mu.Unlock()
	if err := c.explore(ctx, w); err != nil {
		return err
	}
	has := func(n *candidate) bool { return n.seq >= r.Seq }
	if w.newest == nil || w.newest.Seq < r.Seq || !slices.ContainsFunc(w.holders(), has) {
		return errNotKept
	}
	return nil
}

// lookup asks its way to the nodes that are closest to a key's record.
func (c *Client) lookup(ctx context.Context, w *walk) error {
	c.widen(ctx)
	c.mu.Lock()
	w.begin(c.known.closeTo(w.to))
	c.mu.Unlock()
	return c.explore(ctx, w)
}

// explore finishes a walk, by the entry nodes if the known ones lead nowhere, and remembers
// whom it met.
func (c *Client) explore(ctx context.Context, w *walk) error {
	c.run(ctx, w)
	if len(w.holders()) < copies/2 || w.isStuck() {
		w.begin(c.enter(ctx))
		c.run(ctx, w)
	}
	if len(w.holders()) == 0 {
		return cmp.Or(ctx.Err(), errSilent) // perhaps this computer is offline: the known nodes stay
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known.learn(w) // also of a walk that was stopped because its record was found
	return ctx.Err()
}
