package api

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// member is a person's device among the members of a chat; zero if it is none.
func member(t *testing.T, s *Server, chat string, p *nodetest.Person) demes.MemberView {
	t.Helper()
	for _, m := range viewOf(t, s, chat).Members {
		if m.Device == p.DeviceID.String() {
			return m
		}
	}
	return demes.MemberView{}
}

func TestKnocksAreAdmittedAndRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann := w.Add("Ann")
		s, chat := serverOf(t, ann), ann.Lobby("Ducks").String()
		followPipe(t, s, "").drain()
		for name, admit := range map[string]bool{"Bo": true, "Cy": false} {
			p := w.Add(name)
			if status := joins(t, serverOf(t, p), `{"address":"`+ann.Describe().Addresses[0]+`"}`); status.State != demes.JoinKnocking {
				t.Fatalf("%s's join says %+v", name, status)
			}
			carriedOut(t, s, ask{method: "POST", path: "chats/" + chat + "/knocks/" + p.DeviceID.String(), body: fmt.Sprintf(`{"admit":%v}`, admit)}, nil)
			time.Sleep(5 * time.Second)
			if in := member(t, s, chat, p).Name == name; in != admit || len(viewOf(t, s, chat).Knocks) > 0 {
				t.Errorf("admit is %v for %s, and then:\n%s", admit, name, w)
			}
		}
	})
}

func TestMembersTypeReadHostAndAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		id := w.Group("Ducks", ann, bo, cy)
		s, chat := serverOf(t, ann), id.String()
		in := "chats/" + chat
		followPipe(t, s, "").drain()
		boHears := followPipe(t, serverOf(t, bo), "")
		want(t, s, 202, ask{method: "POST", path: in + "/watch"}, nil)
		want(t, s, 202, ask{method: "POST", path: in + "/typing"}, nil)
		for boHears.next().Type != "typing" {
		}
		boHears.drain()

		w.Settle(id, bo.Say(id, "quack"), ann)
		unread := viewOf(t, s, chat).Desk.Unread
		carriedOut(t, s, ask{method: "POST", path: in + "/read", body: `{"position":1}`}, nil)
		if left := viewOf(t, s, chat).Desk.Unread; unread != 1 || left != 0 {
			t.Errorf("%d messages are unread, and %d after reading; want 1 and 0", unread, left)
		}

		carriedOut(t, s, ask{method: "POST", path: in + "/continue"}, nil) // nobody is missing
		for _, body := range []string{`{"device":"` + bo.DeviceID.String() + `"}`, "", "{}"} {
			before := viewOf(t, s, chat)
			wanted := before.Next.Name
			if strings.Contains(body, "device") {
				wanted = "Bo"
			}
			carriedOut(t, serverOf(t, w.Person(before.Host.Name)), ask{method: "POST", path: in + "/handover", body: body}, nil)
			if host := viewOf(t, s, chat).Host; host == nil || host.Name != wanted {
				t.Fatalf("%q: %v hosts after %s, want %s", body, host, before.Host.Name, wanted)
			}
		}

		carriedOut(t, s, ask{method: "DELETE", path: in + "/members/" + cy.DeviceID.String()}, nil)
		w.Until("Cy is removed", func() bool { return cy.View(id).Phase == demes.PhaseRemoved })
		var changes demes.ChangesView
		want(t, s, 200, ask{path: in + "/changes"}, &changes)
		if last := changes.Changes[len(changes.Changes)-1]; last.Kind != demes.ChangeRemoved {
			t.Errorf("the last change is %+v, want the removal", last)
		}
	})
}

func TestPeopleAreAddedByNameAndBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo, cy := w.Add("Ann"), w.Add("Bo"), w.Add("Cy")
		w.Group("Ducks", ann, bo, cy)
		s, bos := serverOf(t, ann), serverOf(t, bo)
		followPipe(t, bos, "").drain()
		refused(t, s, 404, demes.CodeUnknownMember, ask{method: "POST", path: "chats", body: `{"with":["` + stranger + `"]}`})
		var chat demes.ChatView
		want(t, s, 201, ask{method: "POST", path: "chats", body: `{"with":["` + bo.AccountID.String() + `"]}`}, &chat)
		in := "chats/" + chat.ID
		time.Sleep(5 * time.Second)
		if viewOf(t, bos, chat.ID).Request == nil {
			t.Error("Bo's new chat is no request")
		}
		carriedOut(t, bos, ask{method: "POST", path: in + "/accept"}, nil)
		if viewOf(t, bos, chat.ID).Request != nil {
			t.Error("the chat that Bo has accepted is still a request")
		}
		carriedOut(t, s, ask{method: "POST", path: in + "/members", body: `{"accounts":["` + cy.AccountID.String() + `"]}`}, nil)
		w.Until("Cy is added", func() bool { return member(t, s, chat.ID, cy).Name == "Cy" })

		var list blockedOutput
		want(t, bos, 200, ask{method: "PUT", path: "blocked/" + ann.AccountID.String()}, nil)
		want(t, bos, 200, ask{path: "blocked"}, &list)
		if len(list.Blocked) != 1 || list.Blocked[0].Name != "Ann" {
			t.Errorf("Bo has blocked %+v, want Ann", list.Blocked)
		}
		want(t, bos, 200, ask{method: "DELETE", path: "blocked/" + ann.AccountID.String()}, &list)
		if len(list.Blocked) != 0 {
			t.Errorf("Bo has still blocked %+v", list.Blocked)
		}
	})
}
