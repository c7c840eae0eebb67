// Package phone talks to the shell: the app that has started this program on a phone. The shell reports the state
// of network, screen and battery, and shows the UI and the notifications. The two exchange lines on standard input
// and output (android/README.md).
package phone

import (
	"context"
	"io"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/platform/netinfo"
)

const (
	// networkTimeout is how long the start waits for the shell's first report of the network.
	networkTimeout = 2 * time.Second
	// maxRequests may wait for the node. Each is a tap of the user; with more, the shell has to wait.
	maxRequests = 64
)

// The kinds of Request.
const (
	Open  = "open"  // show the page, perhaps with Chat or Link
	Reply = "reply" // send Text to Chat, and mark it read
	Read  = "read"  // mark Chat read
)

// Request is something that the user has asked for outside the page.
type Request struct {
	Kind             string
	Chat, Link, Text string
	Loaded           bool // the shell has the page of this start open
}

// Shell is the app at the other end of the lines. Several goroutines may use it.
type Shell struct {
	log      *slog.Logger
	requests chan Request
	located  chan struct{} // has a value once the network is known
	changed  chan struct{} // has a value when the state is new

	writing sync.Mutex
	out     io.Writer

	mu    sync.Mutex
	state state
}

// state is what the shell has last reported.
type state struct {
	hiddenAt   time.Time // zero while the page is visible
	charging   bool
	calling    bool // the page has the microphone
	alarms     int
	networkKey string // differs from network to network
}

// Connect starts to read the shell's lines. It goes on until the input ends.
func Connect(in io.Reader, out io.Writer, log *slog.Logger) *Shell {
	s := &Shell{
		log: log, out: out, state: state{hiddenAt: time.Now()},
		requests: make(chan Request, maxRequests), located: make(chan struct{}, 1), changed: make(chan struct{}, 1),
	}
	go func() {
		defer close(s.requests)
		defer close(s.located)
		readLines(in, log, s.handleLine)
	}()
	return s
}

// handleLine applies one line from the shell: it updates the state, or queues a request of the user.
func (s *Shell) handleLine(word string, values url.Values) {
	switch word {
	case "network":
		network := networkOf(values, s.log)
		netinfo.Override(&network)
		s.change(func(now *state) { now.networkKey = networkID(values.Get("id"), network) })
		signal(s.located)
	case "page":
		s.change(func(now *state) {
			if isSet(values, "visible") {
				now.hiddenAt = time.Time{}
			} else if now.hiddenAt.IsZero() {
				now.hiddenAt = time.Now()
			}
		})
	case "battery":
		s.change(func(now *state) { now.charging = isSet(values, "charging") })
	case "microphone":
		s.change(func(now *state) { now.calling = isSet(values, "on") })
	case "alarm":
		s.change(func(now *state) { now.alarms++ })
	case Open, Reply, Read:
		s.requests <- Request{Kind: word, Chat: values.Get("chat"), Link: values.Get("link"), Text: values.Get("text"), Loaded: isSet(values, "loaded")}
	}
}

func (s *Shell) change(change func(*state)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.state)
	signal(s.changed)
}

func (s *Shell) current() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// AwaitNetwork waits a short time for the shell to name the network, so that the node starts with
// its addresses.
func (s *Shell) AwaitNetwork(ctx context.Context) {
	select {
	case <-s.located:
	case <-ctx.Done():
	case <-time.After(networkTimeout):
		s.log.Warn("the app has not named the network; starting without")
	}
}

// Requests is closed when the input has ended. The node should then stop.
func (s *Shell) Requests() <-chan Request { return s.requests }

// IsHidden reports whether the user cannot see the page.
func (s *Shell) IsHidden() bool { return !s.current().hiddenAt.IsZero() }

// Ready says where the page is served.
func (s *Shell) Ready(origin string) { s.send("ready", url.Values{"origin": {origin}}) }

// Load has the shell load an address in place of its page.
func (s *Shell) Load(address string) { s.send("load", url.Values{"url": {address}}) }

// Fail says why the program is about to end.
func (s *Shell) Fail(title, detail string) {
	s.send("failed", url.Values{"title": {title}, "detail": {detail}})
}

// Show shows a notification in place of the chat's last one. Without a chat, it is about the program.
func (s *Shell) Show(chat, title, text string, sound bool) error {
	values := url.Values{"chat": {chat}, "title": {title}, "text": {text}}
	if chat != "" {
		values.Set("reply", "1")
	}
	if !sound {
		values.Set("silent", "1")
	}
	s.send("notify", values)
	return nil
}

// StayAwake asks the shell to keep the processor running for some seconds: a notification may follow.
func (s *Shell) StayAwake() { s.send("busy", nil) }

// Withdraw removes the chat's notification.
func (s *Shell) Withdraw(chat string) { s.send("withdraw", url.Values{"chat": {chat}}) }

// Close does nothing. It makes a Shell a desktop.Notifier.
func (s *Shell) Close() {}
