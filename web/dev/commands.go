package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/demes-chat/demes/internal/node/nodetest"
)

const help = `Commands, about the chat "` + mainChat + `". A NAME can also be "host".
  kill NAME...    their computers lose power; three of five leave the chat without a majority
  stop NAME...    they quit, and hand over first
  start NAME...   they come back
  cut NAME...     they reach only each other; "cut" alone mends the network
  continue NAME   goes on without those who are missing
  say NAME TEXT   writes
  type NAME       is typing`

var errUsage = fmt.Errorf("this is no command\n%s", help)

// do carries out one command.
func (s *stage) do(words []string) (err error) {
	defer catch(&err)
	if len(words) == 0 {
		return nil
	}
	switch verb, args := words[0], words[1:]; {
	case verb == "cut":
		s.split(s.find(args))
	case len(args) == 0:
		return errUsage
	case verb == "kill":
		s.end(s.find(args), (*nodetest.Person).Kill)
	case verb == "stop":
		s.end(s.find(args), (*nodetest.Person).Stop)
	case verb == "start":
		s.start(s.find(args))
	case verb == "continue":
		return s.named(args[0]).ContinueChat(context.Background(), s.chat, nil)
	case verb == "say":
		s.named(args[0]).Say(s.chat, strings.Join(args[1:], " "))
	case verb == "type":
		return s.named(args[0]).Typing(context.Background(), s.chat)
	default:
		return errUsage
	}
	return nil
}

func (s *stage) end(people []*nodetest.Person, how func(*nodetest.Person)) {
	for _, p := range people {
		if p.Running() {
			s.pages[p].stop()
			how(p)
		}
	}
}

func (s *stage) start(people []*nodetest.Person) {
	for _, p := range people {
		if !p.Running() {
			p.Start()
			s.setLinks()
			check(s.pages[p].serve(p))
		}
	}
}

func (s *stage) split(side []*nodetest.Person) {
	s.cut = map[*nodetest.Person]bool{}
	for _, p := range side {
		s.cut[p] = true
	}
	s.setLinks()
}

func (s *stage) find(names []string) (people []*nodetest.Person) {
	for _, name := range names {
		people = append(people, s.named(name))
	}
	return people
}

// named finds a person by their name, or the one who hosts.
func (s *stage) named(name string) *nodetest.Person {
	for _, p := range s.People() {
		if strings.EqualFold(p.Name, name) || name == "host" && s.hosts(p) {
			return p
		}
	}
	panic(failure{fmt.Errorf("nobody is %q", name)})
}

func (s *stage) hosts(p *nodetest.Person) bool {
	chat, err := p.Chat(context.Background(), s.chat)
	return err == nil && chat.Host != nil && chat.Host.Device == chat.Me
}
