package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// brings creates a chat with another person, and waits until they are in it.
func (p *party) brings(other *party, title string) demes.ChatID {
	p.w.t.Helper()
	v, err := p.Message(context.Background(), title, []demes.AccountID{other.person()})
	if err != nil {
		p.w.t.Fatal(err)
	}
	p.w.until(other.name+" is in "+title, func() bool { return other.titled(title) != nil && len(p.chat(parse(v.ID)).Invited) == 0 })
	return parse(v.ID)
}

func (p *party) blocks(other *party, blocked bool) {
	p.w.t.Helper()
	if err := p.SetBlocked(context.Background(), other.person(), blocked); err != nil {
		p.w.t.Fatal(err)
	}
}

// heard reports whether a party has had a live event of a type in a chat.
func (p *party) heard(id demes.ChatID, kind string) bool {
	_, ok := p.told(func(e demes.LiveEvent) bool { return e.Chat == id.String() && e.Type == kind })
	return ok
}

// looks reads all of a chat and types in it, and lets that reach the others.
func (p *party) looks(id demes.ChatID) {
	p.w.t.Helper()
	if err := errors.Join(p.MarkRead(context.Background(), id, p.chat(id).Position), p.Typing(context.Background(), id)); err != nil {
		p.w.t.Fatal(err)
	}
	time.Sleep(5 * time.Second)
}

// receiptOf returns how far a party sees that another one has read.
func (p *party) receiptOf(id demes.ChatID, other *party) (read uint64) {
	for _, m := range p.chat(id).Members {
		if m.Account == other.person().String() {
			read = max(read, m.Read)
		}
	}
	return read
}

func TestARequestIsSilentUntilItIsAccepted(t *testing.T) {
	for how, accept := range map[string]func(ann, bo *party, id demes.ChatID){
		"by a call":   func(_, bo *party, id demes.ChatID) { _ = bo.AcceptChat(context.Background(), id) },
		"by writing":  func(_, bo *party, id demes.ChatID) { bo.say(id, "hi") },
		"by a link":   func(ann, bo *party, id demes.ChatID) { bo.join(ann.invite(id), "") },
		"by inviting": func(_, bo *party, id demes.ChatID) { bo.invite(id) },
		"before it can host": func(ann, bo *party, id demes.ChatID) {
			if ann.Handover(context.Background(), id, new(bo.device())) == nil {
				bo.w.t.Error("Bo can be made the host of a request")
			}
			_ = bo.AcceptChat(context.Background(), id)
			bo.w.until("Bo can host", func() bool { return ann.Handover(context.Background(), id, new(bo.device())) == nil })
		},
	} {
		t.Run(how, func(t *testing.T) {
			if how != "by writing" {
				longtest.Only(t)
			}
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				joined, all := w.group("Ann", "Bo")
				ann, bo := all[0], all[1]
				id := ann.brings(bo, "Party")
				bo.close()
				bo.open()
				if by := bo.chat(id).Request; by == nil || by.Name != "Ann" || ann.chat(id).Request != nil || bo.chat(joined).Request != nil {
					t.Fatalf("only Bo's new chat should be a request, from Ann: %+v", by)
				}
				ann.say(id, "hello @Bo")
				bo.isNotified("a first message from somebody known", "1 hello @Bo")
				ann.say(id, "hello again @Bo")
				w.settled(id, 2, all...)
				bo.looks(id)
				if bo.heard(id, "notify") || ann.heard(id, "typing") || ann.receiptOf(id, bo) != 0 {
					t.Errorf("notified: %v, typing seen: %v, receipt: %d", bo.heard(id, "notify"), ann.heard(id, "typing"), ann.receiptOf(id, bo))
				}
				if desk := bo.chat(id).Desk; desk.Read != 2 || desk.Unread != 0 {
					t.Errorf("Bo's own read mark is lost: %+v", desk)
				}
				accept(ann, bo, id)
				w.until("Ann sees the receipt", func() bool { return ann.receiptOf(id, bo) > 0 })
				bo.looks(id)
				ann.say(id, "welcome")
				w.until("the chat is like any other", func() bool { return bo.chat(id).Request == nil && bo.heard(id, "notify") && ann.heard(id, "typing") })
			})
		})
	}
}

func TestABlockedPersonCanNeitherAddNorMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		first, _ := demes.ParseEventID(ann.say(id, "before").ID)
		w.settled(id, 1, all...)
		bo.blocks(ann, true)
		bo.close()
		bo.seen = nil
		bo.open()
		if list := bo.Blocked(ctx); len(list) != 1 || list[0].Name != "Ann" || !bo.chat(id).Blocked {
			t.Fatalf("after a restart, Bo has blocked %+v", list)
		}
		ann.say(id, "unwanted")
		if err := errors.Join(ann.EditMessage(ctx, id, first, "unwanted edit"), ann.React(ctx, id, first, "👍", true), ann.Retitle(ctx, id, "unwanted")); err != nil {
			t.Fatal(err)
		}
		v, err := ann.Message(ctx, "Trap", []demes.AccountID{bo.person()})
		if err != nil {
			t.Fatal(err)
		}
		w.settled(id, 2, all...)
		w.until("the offer is refused", func() bool { return len(ann.chat(parse(v.ID)).Invited) == 0 })
		ann.looks(id)
		if n := bo.unread(id); n != 1 {
			t.Errorf("%d messages are unread, want the one from before", n)
		}
		bo.looks(id)
		shown := bo.messages(id, 10)
		if shown[0].Text != "before" || len(shown[0].Reactions) > 0 || !shown[1].Discarded || bo.titled("Ducks") == nil || bo.titled("Trap") != nil {
			t.Errorf("Bo sees %+v\n%s", shown, w)
		}
		if stored, _ := bo.store.Messages(id, 1, 0, 1); wire.TextIn(stored[0].Event.Plain) != "" || bo.finds(demes.SearchQuery{Text: "unwanted"}) != "[]" {
			t.Error("Bo's device has stored the text")
		}
		if bo.heard(id, "notify") || bo.heard(id, "typing") || ann.heard(id, "typing") || ann.receiptOf(id, bo) != 0 {
			t.Error("there was a notification, a typing sign or a receipt")
		}
		_, writes := bo.SendMessage(ctx, id, "go away", nil, "")
		_, adds := bo.Message(ctx, "Party", []demes.AccountID{ann.person()})
		if refused := (&demes.Error{Code: demes.CodeNotAllowed}); !errors.Is(writes, refused) || !errors.Is(adds, refused) || bo.SetBlocked(ctx, bo.person(), true) == nil {
			t.Errorf("Bo writes to Ann (%v), adds her (%v), or blocks himself", writes, adds)
		}
		bo.blocks(ann, false)
		ann.say(id, "after")
		w.shows(bo, id, "before", "", "after")
		ann.brings(bo, "Party")
	})
}

func TestInAGroupABlockedPersonIsShownAndSilent(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo, cy := all[0], all[1], all[2]
		bo.blocks(ann, true)
		ann.say(id, "hello @Bo")
		w.shows(bo, id, "hello @Bo")
		ann.looks(id)
		if bo.heard(id, "notify") || bo.heard(id, "typing") {
			t.Error("Bo hears of Ann")
		}
		if !slices.ContainsFunc(bo.chat(id).Members, func(m demes.MemberView) bool { return m.Blocked && m.Name == "Ann" }) || bo.chat(id).Blocked {
			t.Errorf("Ann is not marked, or the whole chat is: %+v", bo.chat(id))
		}
		cy.say(id, "hi")
		w.until("Bo is notified of Cy", func() bool { return bo.heard(id, "notify") })
	})
}

func TestBlocksAndRequestsReachAllDevicesOfAPerson(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		shared, all := w.group("Ann", "Bo", "Cy")
		ann, bo, cy := all[0], all[1], all[2]
		blocked := func(p *party) (names []string) {
			for _, one := range p.Blocked(ctx) {
				names = append(names, one.Name)
			}
			return names
		}
		bo.blocks(cy, true)
		earlier := ann.brings(bo, "Earlier")
		laptop := w.enrol(bo, "Bo's laptop")
		if fmt.Sprint(blocked(laptop)) != "[Cy]" {
			t.Errorf("a new device has blocked %v", blocked(laptop))
		}
		w.until("the laptop has both chats", func() bool { return laptop.titled("Earlier") != nil && laptop.titled("Ducks") != nil })
		later := ann.brings(bo, "Later")
		w.until("the laptop has the later chat", func() bool { return laptop.titled("Later") != nil })
		for _, p := range []*party{bo, laptop} {
			if p.chat(earlier).Request == nil || p.chat(later).Request == nil || p.chat(shared).Request != nil {
				t.Errorf("%s has the wrong requests", p.name)
			}
		}
		bo.close()
		laptop.say(later, "yes")
		laptop.blocks(cy, false)
		laptop.blocks(ann, true)
		bo.open()
		w.until("the device that was away follows", func() bool { return fmt.Sprint(blocked(bo)) == "[Ann]" })
		bo.blocks(ann, false)
		w.until("only the earlier chat is a request", func() bool {
			return len(blocked(laptop)) == 0 && bo.chat(later).Request == nil && laptop.chat(earlier).Request != nil
		})
		bo.blocks(cy, true)
		if restored := w.imports(bo.exports(), "restored"); fmt.Sprint(blocked(restored)) != "[Cy]" {
			t.Errorf("the account file has blocked %v, want Cy", blocked(restored))
		}
	})
}

func TestAStrangersRequestDoesNotNotify(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		shared, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		ann.brings(bo, "Party")
		bo.ok(bo.LeaveChat(t.Context(), shared))
		time.Sleep(time.Minute)
		ann.say(ann.brings(bo, "Offer"), "buy now")
		bo.isNotified("they share only a request", "")
	})
}

func TestABlockedChatThatSomebodyJoinsIsARequest(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ben", "Ann")
		ben, ann := all[0], all[1]
		laptop := w.secondDevice(ann, id)
		ann.blocks(ben, true)
		w.until("the laptop knows", func() bool { return laptop.chat(id).Blocked })
		ben.ok(ben.Rename(t.Context(), "An insult"))
		w.letIn(id, ben, w.add("Cy"))
		w.until("it is a request", func() bool { return ann.chat(id).Request != nil && laptop.chat(id).Request != nil })
		ann.restart()
		ben.say(id, "unwanted")
		w.settled(id, 1, ann, laptop)
		changes, err := ann.Changes(t.Context(), id)
		if shown, _ := json.Marshal([]any{ann.chat(id), changes, ann.messages(id, 9)}); err != nil || bytes.Contains(shown, []byte("insult")) {
			t.Errorf("Ann sees his new name, %v: %s", err, shown)
		}
		ann.say(id, "hello Cy")
		w.until("writing accepts it on both devices", func() bool { return ann.chat(id).Request == nil && laptop.chat(id).Request == nil })
		ben.say(id, "as in any group")
		w.shows(ann, id, "", "hello Cy", "as in any group")
	})
}
