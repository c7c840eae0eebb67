package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// gateScene is a chat in which Ben tries everything on Ann, with messages from before anything spoke against him.
type gateScene struct {
	id                         demes.ChatID
	ann, ben                   *party
	others                     []*party
	hers, his, poll, app, call demes.EventID
	realtime                   uint64 // Ann's place in that channel
	packets                    int
}

// attempt is one kind of thing that Ben sends. Its name begins with the field that carries it.
type attempt struct {
	name    string
	reaches string // the readers that change if he is a welcome admin
	sends   []proto.Message
}

func (s *gateScene) attempts(cert *wire.DeviceCert) []attempt {
	type content = wire.MessageContent
	amend := func(target demes.EventID, a *wire.Amend) *content {
		a.Target = wire.PutRef(target)
		return &content{Amend: a}
	}
	act := func(target demes.EventID, a *wire.Action) *content {
		a.Cert = cert
		return amend(target, &wire.Amend{Kind: &wire.Amend_Action{Action: a}})
	}
	board := func(change *wire.BoardChange) *content { return &content{Amend: wire.BoardAmend(change)} }
	update := func(payload string) *wire.AppUpdate {
		return &wire.AppUpdate{Payload: payload, Notices: []*wire.AppNotice{{Text: "your turn"}}}
	}
	var picture bytes.Buffer
	_ = jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 8, 8)), nil)
	one := func(name, reaches string, sends ...proto.Message) attempt { return attempt{name, reaches, sends} }
	toAll := &wire.Mentions{Names: []*wire.Mentions_Name{{Text: "all", All: true}}}
	const post = "messages unread notifications export backup "
	return []attempt{
		one("MessageContent.text", post+"search gallery", &content{Text: "duck https://example.com"}),
		one("MessageContent.link_preview", post+"gallery", &content{Text: "https://example.com", LinkPreview: &wire.LinkPreview{Url: "https://example.com", Title: "A"}}),
		one("MessageContent.mentions", post, &content{Text: "@all", Mentions: toAll}),
		one("MessageContent.reply_to", post+"thread", &content{Text: "no", ReplyTo: wire.PutRef(s.hers)}),
		one("MessageContent.file", post+"search gallery", &content{File: someFile("duck.txt")}),
		one("MessageContent.more_files", post+"gallery", &content{File: someFile("a.txt"), MoreFiles: []*wire.File{someFile("b.txt")}}),
		one("Activity.poll", post, somePoll()),
		one("Activity.app", post+"gallery apps", someApp()),
		one("Activity.call", post, wire.CallContent()),
		one("Amend.edit", "messages search notifications export", amend(s.his, &wire.Amend{Kind: &wire.Amend_Edit{Edit: "duck @Ann"}})),
		one("Amend.mentions", "messages search export", amend(s.his, &wire.Amend{Kind: &wire.Amend_Edit{Edit: "duck @all"}, Mentions: toAll})), // the last edit has notified
		one("Amend.react", "messages export", amend(s.hers, &wire.Amend{Kind: &wire.Amend_React{React: "🎉"}})),
		one("Amend.unreact", "messages export", amend(s.hers, &wire.Amend{Kind: &wire.Amend_Unreact{Unreact: "👍"}})),
		one("Action.choice", "messages export", act(s.poll, &wire.Action{Kind: &wire.Action_Choice{Choice: &wire.Choice{}}})),
		one("Action.app_update", "messages apps notifications export", act(s.app, &wire.Action{Kind: &wire.Action_AppUpdate{AppUpdate: update("1")}})),
		one("Action.app_part", "messages apps notifications export",
			act(s.app, &wire.Action{Kind: &wire.Action_AppPart{AppPart: &wire.AppPart{Payload: []byte("2")}}}),
			act(s.app, &wire.Action{Kind: &wire.Action_AppPart{AppPart: &wire.AppPart{Index: 1, Rest: update("")}}})),
		one("Action.call_step", "messages export", act(s.call, &wire.Action{Kind: &wire.Action_CallStep{CallStep: &wire.CallStep{}}})),
		one("Amend.react, closing her poll", "messages export", &content{Amend: wire.ClosePoll(wire.PutRef(s.poll))}),
		one("Amend.title", "board export", &content{Amend: &wire.Amend{Kind: &wire.Amend_Title{Title: "Mine"}}}),
		one("BoardChange.description", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_Description{Description: "mine"}})),
		one("BoardChange.web_app", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_WebApp{WebApp: "https://mine.example/"}})),
		one("BoardChange.steady_host", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_SteadyHost{SteadyHost: cert.GetDevice()}})),
		one("BoardChange.link_secret", "", board(&wire.BoardChange{Kind: &wire.BoardChange_LinkSecret{LinkSecret: make([]byte, 16)}})),
		one("BoardChange.anew", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_Anew{Anew: &wire.Anew{Chat: make([]byte, 32)}}})),
		one("BoardChange.picture", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_Picture{Picture: picture.Bytes()}})),
		one("BoardChange.portrait", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_Portrait{Portrait: &wire.Portrait{Cert: cert, Picture: picture.Bytes(), ChosenMs: 1}}})),
		one("BoardChange.pin", "board export", &content{Amend: wire.PinAmend(s.poll, true)}),
		one("Frame.mailbox", "board", &wire.Frame{Kind: &wire.Frame_Mailbox{Mailbox: &wire.Mailbox{Relays: []string{"wss://one.example"}, Secret: make([]byte, 32), Index: 1, Seen: 1}}}),
		one("BoardChange.mailbox", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_Mailbox{Mailbox: &wire.Mailbox{Secret: bytes.Repeat([]byte{1}, 32)}}})),
		one("Frame.typing", "typing", &wire.Frame{Kind: &wire.Frame_Typing{Typing: &wire.Typing{}}}),
		one("Frame.realtime", "realtime", &wire.Frame{Kind: &wire.Frame_Realtime{Realtime: &wire.Realtime{App: wire.PutRef(s.app), Data: []byte("x")}}}),
		one("Frame.call", "rings", &wire.Frame{Kind: &wire.Frame_Call{Call: &wire.CallPresence{Role: wire.CallPresence_IN, Session: 1, Message: wire.PutRef(s.call), NextMs: 1000}}}),
		one("Amend.delete, his", "messages unread search export backup", amend(s.his, &wire.Amend{Kind: &wire.Amend_Delete{Delete: true}})),
		one("Amend.delete, hers", "messages search export backup", amend(s.hers, &wire.Amend{Kind: &wire.Amend_Delete{Delete: true}})),
		one("BoardChange.timer_s", "", board(&wire.BoardChange{Kind: &wire.BoardChange_TimerS{TimerS: 86_400}})), // counts only in a private chat; package featuretest tries that
		one("BoardChange.admins_post", "board", board(&wire.BoardChange{Kind: &wire.BoardChange_AdminsPost{AdminsPost: true}})),
	}
}

func someFile(name string) *wire.File {
	id := demes.Sum([]byte(name))
	return &wire.File{Id: id[:], Key: make([]byte, 32), Size: 1, Name: name, Type: "text/plain"}
}

func somePoll() *wire.MessageContent {
	return &wire.MessageContent{Text: "Lunch?", Activity: &wire.Activity{Kind: &wire.Activity_Poll{Poll: &wire.Poll{Options: []string{"yes", "no"}}}}}
}

func someApp() *wire.MessageContent {
	return &wire.MessageContent{File: someFile("a.xdc"), Activity: &wire.Activity{Kind: &wire.Activity_App{App: &wire.App{Name: "App"}}}}
}

// look returns what each reader shows Ann now.
func (s *gateScene) look() map[string]string {
	ann, ctx, seen := s.ann, context.Background(), map[string]string{}
	add := func(reader string, shows ...any) { seen[reader] += fmt.Sprintf("%+v", shows) }
	for _, m := range ann.messages(s.id, 100) {
		if !m.Discarded {
			shown, _ := json.Marshal([]any{m.Text, m.Deleted, m.Replies, m.Reactions, m.Poll, m.App, m.Call, m.LinkPreview})
			add("messages", string(shown))
		}
	}
	v := ann.chat(s.id)
	add("unread", v.Desk.Unread)
	add("timer", v.Settings.DisappearAfterS)
	add("board", v.Title, v.Description, v.Picture, v.Pins, v.Mailbox, v.Settings.AdminsPost, v.Settings.History, v.WebApp, v.Anew != nil, v.SteadyHost != nil, ann.memberOf(s.id, s.ben.device()).Picture)
	add("search", slices.Sorted(slices.Values([]byte(ann.finds(demes.SearchQuery{Text: "duck"}))))) // hits of one moment have no order
	links, linksErr := ann.Gallery(ctx, s.id, demes.GalleryLinks, 0, 100)
	files, filesErr := ann.Files(ctx, s.id)
	add("gallery", len(links.Items), len(files))
	thread, threadErr := ann.Thread(ctx, s.id, s.hers, 0, 100)
	add("thread", len(thread.Replies))
	apps, appsErr := ann.Apps(ctx, s.id)
	add("apps", len(apps), ann.updates(s.id, s.app.String()))
	saved, _, backupErr := ann.CountBackup(s.id)
	add("backup", saved)
	export, exportErr := ann.Transcript(ctx, s.id, transcript.Part{})
	ann.ok(errors.Join(linksErr, filesErr, threadErr, appsErr, backupErr, exportErr))
	for i, proof := range export.Entries() {
		if len(proof.Plain) > 0 {
			add("export", i)
		}
	}
	moment, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	if packets, next, err := ann.ListenRealtime(moment, s.id, s.app, s.realtime); err == nil {
		s.realtime, s.packets = next, s.packets+len(packets)
	}
	add("realtime", s.packets)
	ann.mu.Lock()
	defer ann.mu.Unlock()
	for _, e := range ann.seen {
		if n, is := e.Detail.(demes.NotifyView); is && !n.Corrects {
			add("notifications", e.Seq)
		} else if call, is := e.Detail.(demes.CallView); is && call.Ringing {
			seen["rings"] = "yes"
		} else if e.Type == "typing" {
			add("typing", e.Seq)
		}
	}
	return seen
}

// newGateScene makes a chat of some people, of whom the first is the founder.
func newGateScene(t *testing.T, names []string) *gateScene {
	w := newWorld(t)
	w.files = true
	id, all := w.group(names...)
	s := &gateScene{id: id, ann: all[slices.Index(names, "Ann")], ben: all[slices.Index(names, "Ben")], others: all[2:]}
	post := func(content *wire.MessageContent) demes.EventID {
		sent, err := s.ann.SendUnchecked(id, content)
		s.ann.ok(err)
		return sent
	}
	s.hers, s.poll, s.app, s.call = s.ann.writes(id, "her duck"), post(somePoll()), post(someApp()), post(wire.CallContent())
	w.settled(id, 4, all...)
	s.his = s.ben.writes(id, "his duck")
	s.ben.ok(s.ben.React(t.Context(), id, s.hers, "👍", true))
	time.Sleep(5 * time.Second)
	return s
}

// TestTheGate sends every kind of thing in each state of its author, and looks at every reader.
func TestTheGate(t *testing.T) {
	longtest.OrRace(t)
	ctx := context.Background()
	only := func(names ...string) func(string) bool {
		return func(name string) bool {
			return slices.ContainsFunc(names, func(n string) bool { return name == n || strings.HasPrefix(name, n+".") })
		}
	}
	block := func(s *gateScene) { s.ann.blocks(s.ben, true) }
	for _, state := range []struct {
		name, people string
		begin        func(*gateScene)
		passes       func(attempt string) bool
		silent       string // readers that nothing reaches
	}{
		{"welcome", "Ben Ann", func(*gateScene) {}, func(string) bool { return true }, ""},
		{"blocked", "Ben Ann", block, only("Amend.delete, his", "BoardChange.admins_post"), ""},
		{"blocked, and brings a third", "Ben Ann", func(s *gateScene) {
			block(s)
			s.ben.w.letIn(s.id, s.ben, s.ben.w.add("Cy"))
		}, only("Amend.delete, his", "BoardChange.admins_post"), ""},
		{"blocked in a group", "Ben Ann Cy", block, func(name string) bool {
			return name != "Amend.delete, hers" && name != "BoardChange.steady_host" // three vote there
		}, "notifications typing rings realtime"},
		{"not allowed to post", "Ann Ben", func(s *gateScene) {
			s.ann.ok(s.ann.SetSettings(ctx, s.id, demes.SettingsChange{AdminsPost: new(true)}))
		}, only("Amend.react", "Amend.unreact", "Amend.delete, his", "Action", "BoardChange.portrait", "BoardChange.mailbox", "Frame.mailbox", "Frame.realtime"), "notifications"},
		{"removed without a majority", "Ann Ben Cy Dee Eve", func(s *gateScene) {
			s.ann.ok(s.ann.SetRole(ctx, s.id, s.ben.person(), demes.RoleAdmin))
			s.ann.w.until("all vote", func() bool { return voters(s.ann.chat(s.id)) == 5 })
			time.Sleep(time.Second)
			for _, p := range s.others {
				p.kill()
			}
			s.ann.ok(s.ann.RemoveMember(ctx, s.id, s.ben.device()))
		}, only(), ""},
	} {
		t.Run(state.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newGateScene(t, strings.Fields(state.people))
				state.begin(s)
				time.Sleep(5 * time.Second)
				for _, a := range s.attempts(s.ben.OwnCert()) {
					want := slices.DeleteFunc(strings.Fields(a.reaches), func(reader string) bool { return !state.passes(a.name) || strings.Contains(state.silent, reader) })
					slices.Sort(want)
					if got := s.try(a); !slices.Equal(got, want) {
						t.Errorf("%s reaches %v, want %v", a.name, got, want)
					}
				}
			})
		})
	}
}

// try has Ben send something, and returns the readers that have changed for Ann.
func (s *gateScene) try(a attempt) (changed []string) {
	before := s.look()
	for _, message := range a.sends {
		switch m := message.(type) {
		case *wire.Frame:
			m.Chat = s.id[:]
			s.ben.endpoint.Send(s.ann.device(), wire.Marshal(m))
		case *wire.MessageContent:
			sent, err := s.ben.SendUnchecked(s.id, m)
			s.ben.ok(err)
			s.ann.w.until(a.name+" arrives", func() bool { _, has, _ := s.ann.store.Event(s.id, sent); return has })
		}
	}
	time.Sleep(4 * time.Second) // a notification may be held
	after := s.look()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(after)), func(reader string) bool { return after[reader] == before[reader] })
}

// TestTheGateIsTriedWithEveryKind fails for a new field or kind of event until somebody has decided what the gate does with it.
func TestTheGateIsTriedWithEveryKind(t *testing.T) {
	listed := map[string]bool{}
	for _, a := range new(gateScene).attempts(nil) {
		field, _, _ := strings.Cut(a.name, ",")
		listed[field] = true
	}
	for message, fields := range map[string]string{
		// They only carry or qualify what is tried.
		"MessageContent": "amend activity disappear_after_ms fallback forwarded", "Amend": "target action board", "Action": "cert",
		// They keep the chat running. What they carry is opened like any other content.
		"Frame": "chat line raft events settled have fetch suspicion lines continue_ask latency status goodbye handover handover_ask marks appended " +
			"keys_ask keys_info rejoin judge reveal_ask revealed head knock deletions_ask deletions power power_heard forward forwarded desk news " +
			"prekeys " + // only between a member and a server; package modeltest tries them with a blocked person
			"offer vacancy " + // count only in a letter; package featuretest tries them from a blocked person
			"account_sync " + // counts only in a letter from another device of the user
			"ways " + // counts only in a letter, and has only addresses
			"server recheck " + // count only from a keeper, which is nobody whom the policy concerns
			"hint", // counts only in very large chats, and is tried there
		"BoardChange": "history", // only in stored logs, and repeated as an event of the kind history
		// They change the state, which must be the same for all members; or they have a content.
		"Kind": "found start commit leave invite revoke role profile settings keeper history approval message amend",
	} {
		for field := range strings.FieldsSeq(fields) {
			listed[message+"."+field] = true
		}
	}
	var names []string
	for _, m := range []proto.Message{&wire.MessageContent{}, &wire.Activity{}, &wire.Amend{}, &wire.Action{}, &wire.BoardChange{}, &wire.Frame{}} {
		described := m.ProtoReflect().Descriptor()
		for i := range described.Fields().Len() {
			names = append(names, fmt.Sprintf("%s.%s", described.Name(), described.Fields().Get(i).Name()))
		}
	}
	for kind := range demes.Kind(256) {
		if kind.Decides() || kind.HasContent() {
			names = append(names, "Kind."+kind.String())
		}
	}
	for _, name := range names {
		if !listed[name] {
			t.Errorf("%s is not tried at the gate: add it to gateScene.attempts", name)
		}
	}
}

func TestARefusedMessageStaysHiddenWhenItsAuthorBecomesAnAdmin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Ben")
		ann, ben := all[0], all[1]
		ann.ok(ann.SetSettings(ctx, id, demes.SettingsChange{AdminsPost: new(true)}))
		for _, role := range []demes.Role{demes.RoleAdmin, demes.RoleMember, demes.RoleAdmin} {
			time.Sleep(time.Second)
			_, err := ben.SendUnchecked(id, &wire.MessageContent{Text: "before " + string(role)})
			time.Sleep(time.Second)
			ann.ok(errors.Join(err, ann.SetRole(ctx, id, ben.person(), role)))
		}
		time.Sleep(time.Second)
		ann.restart()
		w.shows(ann, id, "", "before member", "")
	})
}
