package networks

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	mailedGuests = 12
	// visitLength is how long a voter keeps DeMes open.
	visitLength = 15 * time.Second
	// maxRounds is after how many visits of each voter the guests are given up.
	maxRounds = 8
	// tickedMessages are written in a row, each after the tick of the one before.
	tickedMessages = 7
	// mailSilence is how long the notes of a silent chat are counted.
	mailSilence = 5 * time.Minute
)

// mailGuests has guests use one link while three voters are online only in turns.
func mailGuests(s *stage) {
	voters := s.votersWithMailbox()
	if voters == nil {
		return
	}
	c, err := voters[0].chat()
	s.must(err)
	var invite demes.InviteView
	s.must(voters[0].call("POST", "/chats/"+c.ID+"/invites", map[string]int{"uses": mailedGuests}, &invite))
	s.warmUp()
	for _, n := range voters {
		n.stop()
	}
	_, pc := s.home("guests", symmetric)
	var waiting []*node
	for i := range mailedGuests {
		guest := s.node(pc, fmt.Sprint("Guest", i+1), localMailboxes)
		if !s.askByMail(guest, invite.Link) {
			return
		}
		waiting = append(waiting, guest)
	}
	for round := 1; round <= maxRounds && len(waiting) > 0; round++ {
		for _, n := range voters {
			s.must(n.start())
			time.Sleep(visitLength)
			n.stop()
		}
		waiting = slices.DeleteFunc(waiting, s.entersAtVisit)
		s.record("after visit %d of each voter, %d of %d guests are in", round, mailedGuests-len(waiting), mailedGuests)
	}
}

// votersWithMailbox returns the three voters of a chat with a mailbox, or nil if the scene cannot go on.
func (s *stage) votersWithMailbox() []*node {
	relays := s.relays(1)
	if relays == nil {
		return nil
	}
	home, pc := s.home("home", symmetric)
	voters := []*node{s.node(pc, "Ann", localMailboxes)}
	for i, name := range []string{"Bob", "Cy"} {
		voters = append(voters, s.node(s.plugged(home, fmt.Sprint("pc", i), 12+i), name, localMailboxes))
	}
	allVote := func() error {
		c, err := voters[0].chat()
		if slices.ContainsFunc(c.Members, func(m demes.MemberView) bool { return !m.Council }) {
			return errStill
		}
		return err
	}
	if !s.gather(voters[0], voters[1:]...) || !s.openMailboxes(relays, voters...) || !s.step("all three vote", 4*stepTimeout, allVote) {
		return nil
	}
	return voters
}

// askByMail has a guest open a link, and quit once a relay has the request.
func (s *stage) askByMail(guest *node, link string) bool {
	defer guest.stop()
	s.must(guest.call("PATCH", "/network/settings", demes.NetworkChange{Mailboxes: new(true)}, nil))
	var join demes.JoinView
	s.must(guest.call("POST", "/joins", map[string]string{"link": link}, &join))
	return s.quietStep("a relay has the request of "+guest.name, 3*stepTimeout, func() error {
		s.must(guest.call("GET", "/joins/"+join.Join, nil, &join))
		if !join.Mailed {
			return errStill
		}
		return nil
	})
}

// quietStep is a step that gets a row only if it fails.
func (s *stage) quietStep(name string, within time.Duration, works func() error) bool {
	if !s.stepEvery(20*time.Millisecond, name, within, works) {
		return false
	}
	s.steps = s.steps[:len(s.steps)-1]
	return true
}

// entersAtVisit starts a guest for a moment, and reports whether it is in the chat.
func (s *stage) entersAtVisit(guest *node) bool {
	s.must(guest.start())
	defer guest.stop()
	time.Sleep(visitLength / 5)
	c, err := guest.chat()
	return err == nil && c.Phase == demes.PhaseLive
}

// mailTicks measures how soon each of two authors sees that the other has a message, and then counts the notes of
// the silent chat.
func mailTicks(s *stage) {
	r, ann, bob := s.penPals()
	if r == nil {
		return
	}
	for _, author := range []*node{ann, bob} {
		var seconds []float64
		for i := range tickedMessages {
			begin := time.Now()
			text := s.write(author, i)
			if !s.quietStep("a message gets its tick", mailSilence, func() error { return author.showsTick(text) }) {
				return
			}
			seconds = append(seconds, time.Since(begin).Seconds())
		}
		s.record("until %s sees the tick: %.1f s", author.name, seconds)
	}
	time.Sleep(time.Minute) // for the last receipts
	for _, period := range []string{"first", "second", "third"} {
		notes, err := r.countNotes(mailSilence)
		s.must(err)
		s.record("notes in the %s %v of silence: %d", period, mailSilence, notes)
	}
}

// showsTick says why the node does not show a text as settled and delivered to everybody.
func (n *node) showsTick(text string) error {
	c, err := n.chat()
	if err != nil {
		return err
	}
	page, err := n.api.Messages(context.Background(), c.ID, "")
	isTicked := func(m demes.MessageView) bool {
		return m.Text == text && m.Position != nil && m.HeldBy == len(c.Members)
	}
	if err == nil && !slices.ContainsFunc(page.Messages, isTicked) {
		return errStill
	}
	return err
}

// countNotes subscribes to a relay for some time, and returns how many new notes it gets.
func (r *relay) countNotes(length time.Duration) (count int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), length)
	defer cancel()
	there := &http.Transport{DialContext: func(_ context.Context, _, address string) (net.Conn, error) { return dial(r.at.space, address) }}
	socket, _, err := websocket.Dial(ctx, r.url, &websocket.DialOptions{HTTPClient: &http.Client{Transport: there}})
	if err != nil {
		return 0, err
	}
	defer socket.CloseNow()
	socket.SetReadLimit(-1)
	err = socket.Write(ctx, websocket.MessageText, nip01.Encode("REQ", "all", map[string]any{"kinds": []int{nostr.Kind}, "limit": 1}))
	isLive := false
	for err == nil {
		var data []byte
		_, data, err = socket.Read(ctx)
		switch nip01.Decode(data).Text(0) {
		case "EVENT":
			count++
		case "EOSE":
			isLive = count > 0 // a stored note proves that the filter matches
			count = 0
		}
	}
	if !isLive || ctx.Err() == nil {
		return 0, fmt.Errorf("count the relay's notes: %w", err)
	}
	return count, nil
}

// mailFile measures the largest file that travels by mail, and a text that follows it.
func mailFile(s *stage) {
	r, ann, bob := s.penPals()
	if r == nil {
		return
	}
	defer s.meter(r)()
	path := ann.dir + ".bin"
	s.must(os.WriteFile(path, make([]byte, demes.MaxMailedInParts), 0o600))
	begin := time.Now()
	s.must(ann.shell("send", "--file", path))
	text := s.write(ann, 0)
	s.step("a text overtakes the file", stepTimeout, func() error { return bob.shows(text) })
	save := func() error { return bob.shell("file", "save", "--output", bob.dir+".saved", ann.name+".bin") }
	if s.stepEvery(time.Second, "Bob saves the file", mailSilence, save) {
		s.record("from sending to saving: %.0f s", time.Since(begin).Seconds())
	}
}
