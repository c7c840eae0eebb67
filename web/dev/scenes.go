package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

const (
	mainChat = "Saturday hike"
	// pastBegins is how long ago the chats were founded, so that they have two days.
	pastBegins = 26 * time.Hour
	// longChat is how many earlier messages the scene "long" has: several times what the page draws at once.
	longChat = 2_000
	// burst is how many of them are written before the scene waits for everybody.
	burst = 200
)

// scenes are what a stage can begin with.
var scenes = map[string]func(*stage){
	"empty": func(*stage) {},
	"lobby": (*stage).lobby,
	"chat":  func(s *stage) { s.chats(0) },
	"long":  func(s *stage) { s.chats(longChat) },
}

// line is one message of a conversation.
type line struct {
	who, text string
	replies   bool   // to the line before
	reaction  string // of those who have not written the line
}

var yesterday = []line{
	{who: "alice", text: "Morning! The trail map for Saturday is at https://trails.example.org/ridge-loop?len=14km"},
	{who: "bob", text: "Nice. 14 km with the *long* descent?"},
	{who: "bob", text: "My knees remember last year."},
	{who: "carol", text: "We can skip the last ridge and take the path along the lake. It saves 40 minutes and the café there is open again.", reaction: "👍"},
	{who: "alice", text: "Lake it is then ☕️"},
}

var today = []line{
	{who: "dmitri", text: "I bring the stove. Who has a gas canister?"},
	{who: "carol", text: "me, two of them", replies: true},
	{who: "Esra", text: "מתי נפגשים? I can take three people in the car"},
	{who: "alice", text: "8:15 at the station, platform side. The train from town arrives 8:07."},
	{who: "bob", text: "See you there"},
}

// lobby has everybody in a lobby but the last person, who knocks.
func (s *stage) lobby() {
	s.setClocks(0)
	people := s.People()
	founder, guests, late := people[0], people[1:len(people)-1], people[len(people)-1]
	s.chat = founder.Lobby(mainChat)
	link := founder.Link(s.chat)
	for _, p := range guests {
		p.Enter(link)
	}
	_, err := late.Join(context.Background(), "", founder.DeviceID.String(), "")
	check(err)
	s.Until("somebody knocks", func() bool { return len(founder.View(s.chat).Knocks) > 0 })
}

// chats has two small chats, and the main one with a number of earlier messages before its talk.
func (s *stage) chats(earlier int) {
	people := s.People()
	flat, club := s.Group("Flat 12b", people[:3]...), s.Group("Book club", people[0], people[2], people[4])
	s.chat = s.Group(mainChat, people...)
	s.Until("everybody has a vote", func() bool {
		return !slices.ContainsFunc(people[0].View(s.chat).Members, func(m demes.MemberView) bool { return !m.Council })
	})
	s.Settle(flat, people[1].Say(flat, "The boiler is making that noise again"), people[0])
	s.Settle(club, people[2].Say(club, "@alice no spoilers, I am only at chapter 9"), people[0])
	for i := range earlier {
		said := people[i%len(people)].Say(s.chat, fmt.Sprintf("%d: %s", i+1, yesterday[i%len(yesterday)].text))
		if (i+1)%burst == 0 {
			s.Settle(s.chat, said, people...)
		}
	}
	s.talk(pastBegins, yesterday)
	s.setClocks(2 * time.Hour)
	s.share(s.Person("dmitri"), "packing list.txt", "stove\nwater, 2 l\nrain jacket\n")
	s.poll(s.Person("carol"), "Where do we have lunch?", "At the lake", "On the ridge")
	s.talk(time.Hour, today)
	for _, p := range people[1:3] {
		check(p.MarkRead(context.Background(), s.chat, p.View(s.chat).Position))
	}
}

// talk has lines said a minute and a half apart, from some time ago.
func (s *stage) talk(ago time.Duration, lines []line) {
	var last demes.EventID
	for i, l := range lines {
		s.setClocks(ago - time.Duration(i)*90*time.Second)
		var replyTo *demes.EventID
		if l.replies {
			replyTo = &last
		}
		last = s.settled(s.Person(l.who).SendMessage(context.Background(), s.chat, l.text, replyTo, ""))
		for _, p := range s.People() {
			if l.reaction != "" && p.Name != l.who {
				check(p.React(context.Background(), s.chat, last, l.reaction, true))
			}
		}
	}
}

func (s *stage) share(p *nodetest.Person, name, text string) {
	s.Settle(s.chat, p.Share(s.chat, demes.NewFile{Name: name, Type: "text/plain"}, []byte(text)), s.People()...)
}

// poll asks a question, which all but the first person answer.
func (s *stage) poll(p *nodetest.Person, question string, options ...string) {
	poll := s.settled(p.SendPoll(context.Background(), s.chat, demes.NewPoll{Question: question, Options: options}, ""))
	for i, voter := range s.People()[1:] {
		check(voter.Choose(context.Background(), s.chat, poll, demes.Choice{Number: i / 3}))
	}
}

// settled waits until everybody has a message that was just sent.
func (s *stage) settled(m demes.MessageView, err error) demes.EventID {
	check(err)
	id, err := demes.ParseEventID(m.ID)
	check(err)
	s.Settle(s.chat, id, s.People()...)
	return id
}
