package networks

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	// mailedMessages is how many messages a scene sends by mail.
	mailedMessages = 40
	// writingInterval is the time from one message of a conversation to the next.
	writingInterval = 10 * time.Second
	// relayPort is where each relay listens.
	relayPort = "7000"
	// localMailboxes lets a node use relays without TLS, as those of the scenes are.
	localMailboxes = "--local-mailboxes"
)

// mailScenes write only as fast as a person, and so can play side by side.
var mailScenes = []scene{
	{"mail-away", "40 messages to somebody who is away, and an answer: the relay's traffic", false, mailAway},
	{"mail-turns", "two who cannot connect take turns, a message every 10 s: the delay, and the relay's traffic", false, mailTurns(writingInterval)},
	{"mail-quick", "the same with a message every 3 s", false, mailTurns(3 * time.Second)},
	{"mail-ticks", "seven messages in a row from each side: the delay of their ticks; then the notes of the silent chat", false, mailTicks},
	{"mail-guests", "twelve guests of one link, and three voters who come in turns: the visits until all are in", false, mailGuests},
	{"mail-file", "a file of 2 MiB, and a text behind it", false, mailFile},
}

// relay is a real Nostr relay on a computer of its own.
type relay struct {
	at  *computer
	url string
}

func mailAway(s *stage) {
	r, ann, bob := s.penPals()
	if r == nil {
		return
	}
	bob.stop()
	defer s.meter(r)()
	var texts []string
	for i := range mailedMessages {
		texts = append(texts, s.write(ann, i))
		time.Sleep(writingInterval)
	}
	ann.stop()
	s.must(bob.start())
	s.step("Bob comes when Ann has gone, and has all messages", stepTimeout, func() error { return bob.shows(texts...) })
	answer := s.write(bob, mailedMessages)
	time.Sleep(writingInterval)
	bob.stop()
	s.must(ann.start())
	s.step("Ann comes when Bob has gone, and has his answer", stepTimeout, func() error { return ann.shows(answer) })
	time.Sleep(writingInterval) // for her last letters
}

func mailTurns(interval time.Duration) func(*stage) {
	return func(s *stage) {
		r, from, to := s.penPals()
		if r == nil {
			return
		}
		defer s.meter(r)()
		var delays []time.Duration
		for i := range mailedMessages {
			begin := time.Now()
			text := s.write(from, i)
			if !s.quietStep(fmt.Sprint("message ", i+1, " arrives"), 2*stepTimeout, func() error { return to.shows(text) }) {
				return
			}
			delays = append(delays, time.Since(begin))
			time.Sleep(time.Until(begin.Add(interval)))
			from, to = to, from
		}
		s.step("they have no link", 0, func() error {
			if s.connected("", from, to) == nil {
				return errStill
			}
			return nil
		})
		slices.Sort(delays)
		s.record("until the other shows a message: median %.2f s, worst of %d %.2f s", delays[len(delays)/2].Seconds(), len(delays), slices.Max(delays).Seconds())
	}
}

// sleepingWithMail has one of five fall asleep in 20 chats. Each has three of so many relays.
func sleepingWithMail(count int) func(*stage) {
	return func(s *stage) {
		relays := s.relays(count)
		if relays == nil {
			return
		}
		all := s.five(localMailboxes)
		ann, bob, phone := all[0], all[1], all[4]
		connected := s.gather(ann, all[1:]...) && s.moreChats(19, all) && s.direct("all are connected directly", 2*stepTimeout, all...)
		if !connected {
			return
		}
		if !s.openMailboxes(relays, all...) || !s.fallAsleep([]*node{phone}, all[:4]) || !s.resigns(phone, ann) {
			return
		}
		s.silence(phone)
		s.must(rules(bob.at.space, withoutUDP))
		text := s.write(bob, 0)
		s.step("Bob loses his links, and his message reaches it by mail", 2*stepTimeout, func() error { return phone.shows(text) })
	}
}

// withoutUDP leaves a computer the relays, and no link to a member.
const withoutUDP = `table inet wall {
	chain out { type filter hook output priority filter; policy accept; meta l4proto udp drop; }
}`

// penPals starts a relay, and two people in one chat whose routers let no link come about. The relay
// is nil if the scene cannot go on.
func (s *stage) penPals() (r *relay, ann, bob *node) {
	relays := s.relays(1)
	if relays == nil {
		return nil, nil, nil
	}
	_, anns := s.home("ann", symmetric)
	_, bobs := s.home("bob", symmetric)
	s.must(bobs.lease(12)) // so that neither takes the other's address for its own
	ann, bob = s.node(anns, "Ann", localMailboxes), s.node(bobs, "Bob", localMailboxes)
	s.must(ann.call("POST", "/chats", map[string]any{"title": mainChat}, nil))
	if !s.openMailboxes(relays, ann, bob) || !s.join("Bob joins by mail", ann, bob, nil) {
		return nil, nil, nil
	}
	s.warmUp()
	return relays[0], ann, bob
}

// relays starts real relays with public addresses. It skips the scene and returns nil if they are not installed.
func (s *stage) relays(count int) (all []*relay) {
	program, err := relayProgram()
	if err != nil {
		s.skip(err.Error())
		return nil
	}
	s.must(os.MkdirAll(s.dir, 0o700))
	for i := range count {
		name := fmt.Sprint("relay", i)
		at, address, err := s.lab.host(name)
		s.must(err)
		_, err = s.lab.run(at.space, filepath.Join(s.dir, name+".log"), "node", program, address, relayPort)
		s.must(err)
		all = append(all, &relay{at, "ws://" + net.JoinHostPort(address, relayPort)})
	}
	if !s.step("the relays listen", 2*stepTimeout, func() (err error) {
		for _, r := range all {
			err = errors.Join(err, r.listens())
		}
		return err
	}) {
		return nil
	}
	return all
}

// relayProgram returns the path of test/relay/relay.js, or says what it lacks.
func relayProgram() (string, error) {
	if _, err := exec.LookPath("node"); err != nil {
		return "", errors.New("needs Node.js for a real relay")
	}
	module, err := exec.Command("go", "env", "GOMOD").Output()
	folder := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "test", "relay")
	if _, missing := os.Stat(filepath.Join(folder, "node_modules", "@nostr-relay")); err != nil || missing != nil {
		return "", errors.New("needs a real relay: npm install --ignore-scripts --prefix test/relay")
	}
	return filepath.Join(folder, "relay.js"), nil
}

func (r *relay) listens() error {
	conn, err := dial(r.at.space, strings.TrimPrefix(r.url, "ws://"))
	if err != nil {
		return err
	}
	return conn.Close()
}

// meter starts to count a relay's traffic, and returns a function that records the traffic so far as a step.
func (s *stage) meter(r *relay) (record func()) {
	s.must(rules(r.at.space, ipCounter))
	before := s.trafficOf(r.at)
	return func() {
		now := s.trafficOf(r.at)
		s.record("the relay's traffic: %.2f MB, of which it received %.2f MB", float64(now.bytes-before.bytes)/1e6, float64(now.received-before.received)/1e6)
	}
}

// openMailboxes has all nodes agree to mailboxes, and gives each chat of the first one up to three
// relays, taken in turn. It waits until the nodes that are in a chat use them.
func (s *stage) openMailboxes(relays []*relay, all ...*node) bool {
	for _, n := range all {
		s.must(n.call("PATCH", "/network/settings", demes.NetworkChange{Mailboxes: new(true)}, nil))
	}
	chats, err := all[0].api.Chats(context.Background())
	s.must(err)
	for i, c := range chats {
		var urls []string
		for next := range min(3, len(relays)) {
			urls = append(urls, relays[(i+next)%len(relays)].url)
		}
		for _, n := range all {
			if box, err := n.mailbox(c.ID); err == nil && box.MayChange {
				s.must(n.call("PUT", "/chats/"+c.ID+"/mailbox", map[string][]string{"relays": urls}, nil))
				break
			}
		}
	}
	return s.step("all use the mailboxes", 4*stepTimeout, func() error {
		for _, n := range all {
			if err := n.usesMailboxes(); err != nil {
				return err
			}
		}
		return nil
	})
}

func (n *node) mailbox(chat string) (box demes.MailboxView, err error) {
	err = n.call("GET", "/chats/"+chat+"/mailbox", nil, &box)
	return box, err
}

// usesMailboxes says which chat of the node has no mailbox, or a relay that is not ready.
func (n *node) usesMailboxes() error {
	chats, err := n.api.Chats(context.Background())
	for _, c := range chats {
		box, err := n.mailbox(c.ID)
		if len(box.Relays) == 0 || slices.ContainsFunc(box.Relays, func(r demes.RelayView) bool { return r.State != demes.RelayReady }) {
			return fmt.Errorf("%s has the relays %v in %s (%v)", n.name, box.Relays, c.Title, err)
		}
	}
	return err
}

// write sends a text of the usual length, and returns it.
func (s *stage) write(n *node, number int) string {
	c, err := n.chat()
	s.must(err)
	text := group.Text(fmt.Sprint(n.name, " says ", number))
	s.must(n.call("POST", "/chats/"+c.ID+"/messages", map[string]string{"text": text}, nil))
	return text
}

// shows says which text the node does not show, settled or not.
func (n *node) shows(texts ...string) error {
	for _, text := range texts {
		if err := n.has(text); err != nil {
			return err
		}
	}
	return nil
}
