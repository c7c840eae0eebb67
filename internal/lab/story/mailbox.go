package story

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab"
	"github.com/demes-chat/demes/internal/nostr/relay"
)

func neverTogether(p *player) {
	s, _ := p.introduce(1)
	all := cast(s)
	first, second, third := all[0], all[1], all[2]
	box, err := relay.Start()
	p.must(err)
	defer box.Close()
	owner := p.openMailbox(all, box.URL)
	p.narrate(mailboxOpened, values{"owner": owner})

	p.next()
	p.must(p.lab.Kill(without(all, first)...))
	question, ms := p.post(first, "Who picks up the children?")
	p.narrate(firstPosts, values{"first": first, "ms": ms})

	ms = p.fetch(second, question)
	answer, _ := p.post(second, "I do, at four")
	p.narrate(secondAnswers, values{"first": first, "second": second, "ms": ms})

	ms = p.fetch(third, question, answer)
	p.narrate(thirdReads, values{"third": third, "ms": ms, "notes": p.countSealed(box, question, answer)})

	begin := p.next()
	p.must(p.lab.Revive(p.ctx, without(all, third)...))
	one, two := p.untilSettled(question, all...), p.untilSettled(answer, all...)
	p.narrate(mailSettled, values{"ms": msSince(begin), "first": one, "second": two})
	p.closeMailbox(owner, all)
}

func (p *player) mailboxPath() string { return "/chats/" + p.lab.Chat() + "/mailbox" }

func (p *player) agreeToMailboxes(name string) {
	p.must(p.call(name, "PATCH", "/network/settings", demes.NetworkChange{Mailboxes: new(true)}, nil))
}

// openMailbox has all members agree to mailboxes, and one turn the chat's on. It returns that one.
func (p *player) openMailbox(all []string, url string) (owner string) {
	for _, name := range slices.Backward(all) {
		var mailbox demes.MailboxView
		p.agreeToMailboxes(name)
		p.must(p.call(name, "GET", p.mailboxPath(), nil, &mailbox))
		if mailbox.MayChange {
			owner = name
		}
	}
	if owner == "" {
		p.must(errors.New("the founder is gone, and nobody else may turn on the mailbox; start the lab again"))
	}
	p.must(p.call(owner, "PUT", p.mailboxPath(), map[string][]string{"relays": {url}}, nil))
	position := p.untilSettled(p.write(owner, "We have a mailbox now"), all...) // who has this has the relay's address too
	p.untilMailbox(all, true)
	// The host shows a message as mailed only once it knows that another member has heard of the mailbox.
	p.until("the members to say that they have heard of it", func(lab.State) error {
		for _, m := range p.view(all[0]).Members {
			if m.Online && m.Held < position {
				return fmt.Errorf("%s has no word from %s", all[0], m.Name)
			}
		}
		return nil
	})
	return owner
}

// closeMailbox turns the chat's mailbox off, because its relay ends with the story.
func (p *player) closeMailbox(owner string, all []string) {
	p.must(p.call(owner, "DELETE", p.mailboxPath(), nil, nil))
	p.untilMailbox(all, false)
}

func (p *player) untilMailbox(names []string, on bool) {
	p.until("the members to hear of the mailbox", func(lab.State) error {
		if behind := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return p.view(name).Mailbox == on }); len(behind) > 0 {
			return fmt.Errorf("the news has not reached %s", list(behind))
		}
		return nil
	})
}

// post has a member write, and kills it as soon as the relay has the message. It returns how long that took.
func (p *player) post(name, text string) (m demes.MessageView, ms int64) {
	begin := time.Now()
	m = p.write(name, text)
	p.untilMailed(name, m)
	ms = msSince(begin)
	p.must(p.lab.Kill(name))
	return m, ms
}

// untilMailed waits until a member reports that the relay has its message.
func (p *player) untilMailed(name string, m demes.MessageView) {
	p.until(fmt.Sprintf("the relay to take %q", m.Text), func(lab.State) error {
		shown, err := p.lookUp(name, m)
		if err == nil && !shown.Mailed {
			err = fmt.Errorf("%s shows it as %s, and not as mailed", name, shown.State)
		}
		return err
	})
}

// fetch starts a member while no other one runs, and returns how long it takes until it shows some messages.
func (p *player) fetch(name string, messages ...demes.MessageView) (ms int64) {
	begin := p.next()
	p.must(p.lab.Revive(p.ctx, name))
	for _, m := range messages {
		p.untilWaiting(m, name)
	}
	return msSince(begin)
}

// countSealed returns how many events the relay stores, and fails the story if one exposes a message or the chat's
// id.
func (p *player) countSealed(box *relay.Local, messages ...demes.MessageView) int {
	notes, err := box.Events()
	p.must(err)
	for _, note := range notes {
		content, _ := base64.StdEncoding.DecodeString(note.Content)
		seen := fmt.Append(content, note)
		for _, m := range messages {
			if bytes.Contains(seen, []byte(m.Text)) || bytes.Contains(seen, []byte(m.Chat)) {
				p.must(fmt.Errorf("the relay can read %q, or the id of its chat", m.Text))
			}
		}
	}
	return len(notes)
}
