package nodetest

import (
	"bytes"
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// Group has people[0] create a chat and the other people join it. It waits until all see each other online and
// agree on the Raft leader.
func (w *World) Group(title string, people ...*Person) demes.ChatID {
	chat := people[0].Found(title)
	if len(people) > 1 {
		link := people[0].Link(chat)
		for _, p := range people[1:] {
			p.Enter(link)
		}
	}
	w.Ready(chat, people...)
	return chat
}

// Ready waits until the people see each other online in a started chat, and agree on its Raft leader. With three
// or more people, it also waits for three voters, so that the chat survives one failure.
func (w *World) Ready(chat demes.ChatID, people ...*Person) {
	w.Until("the chat is ready", func() bool {
		hosts := map[string]bool{}
		for _, p := range people {
			v := p.View(chat)
			hosted := v.Phase == demes.PhaseLive && v.Term > 0 && v.Host != nil
			councilFormed := len(people) < 3 || voters(v) >= 3
			if !hosted || !councilFormed || !seesOnline(v, people) {
				return false
			}
			hosts[v.Host.Device] = true
		}
		return len(hosts) == 1
	})
}

func voters(v demes.ChatView) (n int) {
	for _, m := range v.Members {
		if m.Council {
			n++
		}
	}
	return n
}

func seesOnline(v demes.ChatView, people []*Person) bool {
	for _, p := range people {
		if !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Device == p.DeviceID.String() && m.Online }) {
			return false
		}
	}
	return true
}

// Settle waits until a message is committed on the node of each given person.
func (w *World) Settle(chat demes.ChatID, message demes.EventID, people ...*Person) {
	for _, p := range people {
		w.Until("a message settles for "+p.Name, func() bool {
			m, err := p.FindMessage(context.Background(), chat, message)
			return err == nil && m.Position != nil
		})
	}
}

// Found creates a chat in which its founder can write at once.
func (p *Person) Found(title string) demes.ChatID {
	v, err := p.FoundLive(context.Background(), title)
	p.must("found a chat", err)
	return p.chatID(v.ID)
}

// Lobby creates a chat that stays in its lobby (waiting room) phase until StartChat.
func (p *Person) Lobby(title string) demes.ChatID {
	v, err := p.FoundChat(context.Background(), title)
	p.must("open a lobby", err)
	return p.chatID(v.ID)
}

// Link makes an invite link with the default limits.
func (p *Person) Link(chat demes.ChatID) string {
	link, _, err := p.Invite(context.Background(), chat, 0, 0)
	p.must("invite", err)
	return link
}

// Enter follows an invite link, and waits until the person is a member.
func (p *Person) Enter(link string) demes.ChatID {
	join, err := p.Join(context.Background(), link, "", "")
	p.must("follow a link", err)
	var v demes.JoinView
	p.world.Until(p.Name+" joins", func() bool {
		v, err = p.JoinStatus(context.Background(), join)
		p.must("look at a join", err)
		if v.State == demes.JoinRefused || v.State == demes.JoinFailed {
			p.world.fatalf("%s cannot join: %s, %v", p.Name, v.State, v.Problem)
		}
		return v.State == demes.JoinJoined
	})
	return p.chatID(v.Chat)
}

// View returns a chat's state as this person's UI would show it.
func (p *Person) View(chat demes.ChatID) demes.ChatView {
	v, err := p.Chat(context.Background(), chat)
	p.must("look at a chat", err)
	return v
}

// Say sends a text message and returns its id. It does not wait for delivery: see Settle.
func (p *Person) Say(chat demes.ChatID, text string) demes.EventID {
	m, err := p.SendMessage(context.Background(), chat, text, nil, "")
	p.must("send a message", err)
	return p.eventID(m.ID)
}

// Share sends a file, which needs a name and a type, and returns the message's id. It does not wait for delivery:
// see Settle.
func (p *Person) Share(chat demes.ChatID, file demes.NewFile, content []byte) demes.EventID {
	m, err := p.SendFile(context.Background(), chat, file, int64(len(content)), bytes.NewReader(content), "")
	p.must("send a file", err)
	return p.eventID(m.ID)
}

func (p *Person) chatID(text string) demes.ChatID {
	id, err := demes.ParseChatID(text)
	p.must("name a chat", err)
	return id
}

func (p *Person) eventID(text string) demes.EventID {
	id, err := demes.ParseEventID(text)
	p.must("name a message", err)
	return id
}
