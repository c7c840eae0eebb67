package client_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/client"
	"github.com/demes-chat/demes/internal/api"
	local "github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// patience ends a test that waits in vain.
const patience = time.Minute

// stage is Ada's chat with a bot, whose node has the profile "ping".
type stage struct {
	*nodetest.World
	t        *testing.T
	ctx      context.Context
	ada, bot *nodetest.Person
	chat     demes.ChatID
	home     map[string]string // the variables that lead to the profile
	folder   string
	server   *api.Server
	hangUp   func() // stops the bot's API server, and leaves its files behind
}

func newStage(t *testing.T) *stage {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	s := &stage{World: nodetest.ForTest(t), t: t, ctx: ctx}
	s.ada, s.bot = s.Add("Ada"), s.Add("Bot")
	s.chat = s.Group("Ducks", s.ada, s.bot)
	home := t.TempDir()
	s.home = map[string]string{"HOME": home, "LOCALAPPDATA": home, "XDG_DATA_HOME": home, "XDG_RUNTIME_DIR": home}
	s.folder = must(local.Profile{Name: "ping", Env: func(name string) string { return s.home[name] }}.Folder())(t)
	s.check(os.MkdirAll(s.folder, 0o700))
	s.serve()
	return s
}

// serve serves the bot's node with a new port and token.
func (s *stage) serve() {
	listeners, port, err := api.Listen(0)
	s.check(err)
	token := signin.NewToken()
	server := api.New(api.Config{Node: s.bot.Node, Port: port, Token: token})
	s.server = server
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.Serve(ctx, listeners, 0); err != nil {
			s.t.Error(err)
		}
	}()
	s.hangUp = func() { cancel(); <-ended }
	s.t.Cleanup(s.hangUp)
	s.check(os.WriteFile(filepath.Join(s.folder, local.TokenFile), []byte(token+"\n"), 0o600))
	s.check(os.WriteFile(filepath.Join(s.folder, local.PortFile), []byte(strconv.Itoa(port)+"\n"), 0o600))
}

func (s *stage) find() *client.Client { return must(client.FindIn(s.ctx, s.folder))(s.t) }

// say has Ada write, and waits until the bot's node has settled that.
func (s *stage) say(text string) demes.EventID {
	id := s.ada.Say(s.chat, text)
	s.Settle(s.chat, id, s.ada, s.bot)
	return id
}

// listen returns a check that the next messages have some texts, which returns the last of
// them. The loop begins with the first check.
func (s *stage) listen(messages iter.Seq2[demes.MessageView, error]) func(texts ...string) demes.MessageView {
	got := make(chan demes.MessageView, 100)
	begin := sync.OnceFunc(func() {
		go func() {
			defer close(got)
			for m, err := range messages {
				if err != nil {
					m.Text = "the error " + err.Error()
				}
				got <- m
			}
		}()
	})
	return func(texts ...string) (m demes.MessageView) {
		s.t.Helper()
		begin()
		for _, text := range texts {
			m = <-got
			if m.Text != text {
				s.t.Fatalf("the bot got %q, want %q", m.Text, text)
			}
		}
		return m
	}
}

// replies counts the messages that Ada has in reply to one.
func (s *stage) replies(to demes.EventID, text string) (n int) {
	all, _, err := s.ada.Messages(s.ctx, s.chat, 0, 0, 1000)
	s.check(err)
	for _, m := range all {
		if m.ReplyTo == to.String() && m.Text == text {
			n++
		}
	}
	return n
}

func (s *stage) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func wantCode(t *testing.T, what string, err error, code demes.Code) {
	t.Helper()
	if !errors.Is(err, &demes.Error{Code: code}) {
		t.Errorf("%s: got %v, want the code %s", what, err, code)
	}
}

func TestFindLooksWhereTheShellDoes(t *testing.T) {
	s := newStage(t)
	for name, value := range s.home {
		t.Setenv(name, value)
	}
	chats := must(must(client.Find(s.ctx, "ping"))(t).Chats(s.ctx))(t)
	if len(chats) != 1 || chats[0].Title != "Ducks" {
		t.Errorf("the profile has the chats %+v", chats)
	}
	s.check(os.Rename(s.folder, filepath.Join(s.folder, "..", "default")))
	must(client.Find(s.ctx, ""))(t)
	_, err := client.FindIn(s.ctx, s.folder)
	wantCode(t, "a folder that is not there", err, demes.CodeUnreachable)
	_, err = client.FindIn(s.ctx, "")
	wantCode(t, "no folder", err, demes.CodeBadInput)
	_, err = client.Find(s.ctx, "../demes/default")
	wantCode(t, "a path as a profile", err, demes.CodeBadInput)
	s.hangUp()
	_, err = client.Find(s.ctx, "")
	wantCode(t, "the files of a node that was killed", err, demes.CodeUnreachable)
}

func TestCallsAndTheirRefusals(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	node := s.find()
	var chat demes.ChatView
	s.check(node.Call(s.ctx, "POST", "/chats", map[string]string{"title": "Geese"}, &chat))
	if sent := must(node.Send(s.ctx, chat.ID, "honk"))(t); chat.Title != "Geese" || sent.Chat != chat.ID || sent.Text != "honk" {
		t.Errorf("sent %+v to %+v", sent, chat)
	}
	_, err := node.Send(s.ctx, chat.ID, "")
	wantCode(t, "an empty text", err, demes.CodeTextEmpty)
	_, err = node.Send(s.ctx, "nowhere", "honk")
	wantCode(t, "another chat", err, demes.CodeUnknownChat)
	wantCode(t, "a path without a slash", node.Call(s.ctx, "GET", "chats", nil, nil), demes.CodeBadInput)
}

func TestOnlyNewMessagesOfOthersAreYielded(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	node := s.find()
	old := s.say("old")
	expect := s.listen(node.Messages(s.ctx))
	first := s.say("before the loop")
	expect("before the loop")
	s.check(s.ada.EditMessage(s.ctx, s.chat, old, "old, edited"))
	s.check(s.ada.EditMessage(s.ctx, s.chat, first, "edited"))
	s.check(s.ada.React(s.ctx, s.chat, first, "👍", true))
	must(node.Send(s.ctx, s.chat.String(), "the bot's own"))(t)
	s.say("second")
	s.check(s.ada.DeleteMessage(s.ctx, s.chat, first))
	s.say("third")
	expect("second", "third")
}

func TestMessagesAndRepliesOutliveARestart(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	node := s.find()
	expect := s.listen(node.Messages(s.ctx))
	asked := s.say("one")
	one := expect("one")
	s.hangUp()
	s.say("two") // the node has it, and its event is lost with the restart
	s.bot.Kill()
	s.ada.Say(s.chat, "three")
	replied := make(chan error, 1)
	go func() {
		_, err := node.Reply(s.ctx, one, "heard")
		replied <- err
	}()
	soon, cancel := context.WithTimeout(s.ctx, 50*time.Millisecond)
	defer cancel()
	if _, err := node.Send(soon, one.Chat, "never"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("sending without a node: %v, want that it waits until its deadline", err)
	}
	s.bot.Start()
	s.serve()
	expect("two", "three")
	s.check(<-replied)
	s.Until("Ada has one reply", func() bool { return s.replies(asked, "heard") == 1 })
	s.say("four")
	expect("four")
}

func TestSendWaitsForALockedNode(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.server.Shut()
	node := s.find()
	_, err := node.Chats(s.ctx)
	wantCode(t, "the chats of a locked node", err, demes.CodeLocked)
	unlock := time.AfterFunc(100*time.Millisecond, func() { s.server.Open(s.bot.Node) })
	defer unlock.Stop()
	must(node.Send(s.ctx, s.chat.String(), "unlocked"))(t)
}

func TestAFurtherLoopGoesOnThroughManyPages(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	s := newStage(t)
	const count = 1010
	messages := s.find().Messages(s.ctx)
	for i := range count - 1 {
		s.ada.Say(s.chat, fmt.Sprint(i))
	}
	s.say(fmt.Sprint(count - 1))
	next := 0
	for _, until := range []int{3, count} {
		for m, err := range messages {
			if m.Text != fmt.Sprint(next) || err != nil {
				t.Fatalf("got %q, %v; want %d", m.Text, err, next)
			}
			next++
			if next == until {
				break
			}
		}
	}
	if next != count {
		t.Errorf("got %d messages, want %d", next, count)
	}
}

func TestTheHistoryOfANewChatIsNotNew(t *testing.T) {
	t.Parallel()
	for _, heard := range []string{"live", "from pages"} {
		t.Run(heard, func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			expect := s.listen(s.find().Messages(s.ctx))
			if heard == "live" {
				s.say("the stream has begun")
				expect("the stream has begun")
			}
			s.chat = s.ada.Found("Geese")
			old := s.ada.Say(s.chat, "history")
			s.Settle(s.chat, old, s.ada)
			if err := s.ada.SetSettings(s.ctx, s.chat, demes.SettingsChange{History: new(true)}); err != nil {
				t.Fatal(err)
			}
			link, _, err := s.ada.Invite(s.ctx, s.chat, 0, 0)
			s.check(err)
			s.bot.Enter(link)
			s.say("welcome")
			s.Until("the bot's node has the history", func() bool {
				m, _ := s.bot.FindMessage(s.ctx, s.chat, old)
				return m.Text == "history"
			})
			s.say("again")
			expect("welcome", "again")
		})
	}
}

// loseHost moves the stage to a chat that nobody can settle, and returns the function that ends that.
func (s *stage) loseHost() (restore func()) {
	others := []*nodetest.Person{s.Add("Cy"), s.Add("Di"), s.Add("Ed")}
	s.chat = s.Group("Geese", s.People()...)
	s.Until("everybody has a vote", func() bool {
		return !slices.ContainsFunc(s.ada.View(s.chat).Members, func(m demes.MemberView) bool { return !m.Council })
	})
	for _, p := range others {
		p.Kill()
	}
	return func() {
		for _, p := range others {
			p.Start()
		}
	}
}

func TestAMessageComesWhenItIsShownAndNotAgainWhenItSettles(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	s := newStage(t)
	restore := s.loseHost()
	old := s.ada.Say(s.chat, "old")
	s.Until("the bot's node shows it", func() bool {
		m, _ := s.bot.FindMessage(s.ctx, s.chat, old)
		return m.Text == "old"
	})
	expect := s.listen(s.find().Messages(s.ctx))
	for _, text := range []string{"from a page", "live"} {
		s.ada.Say(s.chat, text)
		if m := expect(text); m.Position != nil {
			t.Errorf("%q has settled, so this shows nothing", text)
		}
	}
	restore()
	s.say("settled")
	expect("settled")
}

func TestMessagesEndWithTheirContext(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	messages := s.find().Messages(ctx)
	s.say("one")
	s.say("two")
	var got []string
	for m, err := range messages {
		s.check(err)
		got = append(got, m.Text)
		cancel()
	}
	if len(got) != 1 {
		t.Errorf("got %q, want the first message alone", got)
	}
}

func TestMessagesComeOnceWhenTheirPositionsChange(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	s := newStage(t)
	others := []*nodetest.Person{s.Add("Cy"), s.Add("Di"), s.Add("Ed")}
	s.chat = s.Group("Geese", s.People()...)
	expect := s.listen(s.find().Messages(s.ctx))
	s.Until("everybody has a vote", func() bool {
		return !slices.ContainsFunc(s.ada.View(s.chat).Members, func(m demes.MemberView) bool { return !m.Council })
	})
	for _, p := range others {
		s.check(p.SetFaults(s.ctx, []demes.LinkFault{{Peer: s.ada.DeviceID.String(), Cut: true}, {Peer: s.bot.DeviceID.String(), Cut: true}}))
	}
	s.Settle(s.chat, others[0].Say(s.chat, "there"), others...)
	s.Until("Ada may continue", func() bool { return len(s.ada.View(s.chat).CanContinue) > 0 })
	s.check(s.ada.ContinueChat(s.ctx, s.chat, nil))
	s.say("here")
	here := expect("here")
	for _, p := range others {
		p.Heal()
	}
	if there := expect("there"); *there.Position != *here.Position {
		t.Errorf("the bot's node has kept its order (%d, %d), so this shows nothing", *here.Position, *there.Position)
	}
	s.say("together")
	expect("together")
}

func TestABotTracesAMessageAndHidesItsTimes(t *testing.T) {
	s := newStage(t)
	c := must(client.FindIn(s.ctx, s.folder))(t)
	sent := must(c.Send(s.ctx, must(c.Chats(s.ctx))(t)[0].ID, "quack"))(t)
	for len(must(c.Trace(s.ctx, sent, false))(t).Steps) == 0 { // it may not be sealed yet
	}
	if first := must(c.Trace(s.ctx, sent, true))(t).Steps[0]; first.What != demes.StepSealed || first.Device != sent.Author.Device {
		t.Errorf("the first step is %+v", first)
	}
	sent.ID += "000"
	if _, err := c.Trace(s.ctx, sent, false); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
		t.Errorf("an unknown message: %v", err)
	}
	if err := c.SetPrivacy(s.ctx, demes.Privacy{HideTimes: true}); err != nil || !must(c.Privacy(s.ctx))(t).HideTimes {
		t.Errorf("the times are not hidden: %v", err)
	}
}

func TestABotPutsItsNodeToSleep(t *testing.T) {
	s := newStage(t)
	c := must(client.FindIn(s.ctx, s.folder))(t)
	set := must(c.SetPower(s.ctx, demes.PowerChange{Mode: demes.PowerAsleep}))(t)
	if got := must(c.Power(s.ctx))(t); got != set || !s.bot.Power().IsAsleep() {
		t.Errorf("it was set to %+v, and is %+v", set, got)
	}
}
