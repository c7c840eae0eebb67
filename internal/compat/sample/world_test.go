package sample_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store"
	"github.com/demes-chat/demes/internal/wire"
)

// folder returns where the samples of a release are.
func folder(r compat.Release) string {
	return filepath.Join("..", "..", "..", "testdata", "releases", r.String())
}

func read(t *testing.T, r compat.Release, scene string) *sample.Sample {
	t.Helper()
	return must(sample.Read(filepath.Join(folder(r), scene+sample.Suffix)))(t)
}

// must ends a test after an error: must(call())(t).
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// world is today's nodes on the profiles of a sample. Its network is simulated, and its clock begins
// where the sample ended.
type world struct {
	*sample.Sample
	t       *testing.T
	release compat.Release
	net     *transporttest.Network
	people  []*person
}

// skipEarlierUnlessLong leaves every release but the last to the long run.
func skipEarlierUnlessLong(t *testing.T, r compat.Release) {
	t.Helper()
	if r != compat.Last() {
		longtest.Only(t)
	}
}

// inEachRelease runs a test on a scene of every release.
func inEachRelease(t *testing.T, scene string, test func(*world)) {
	for _, r := range compat.All() {
		t.Run(r.String(), func(t *testing.T) { in(t, r, scene, test) })
	}
}

func in(t *testing.T, r compat.Release, scene string, test func(*world)) {
	skipEarlierUnlessLong(t, r)
	t.Parallel()
	s := read(t, r, scene)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(s.Time))
		w := &world{Sample: s, t: t, release: r, net: transporttest.NewNetwork()}
		defer func() {
			for _, p := range w.people {
				p.stop()
			}
		}()
		test(w)
	})
}

// person is a data folder, and the node that runs on it.
type person struct {
	*node.Node // nil: it is stopped
	w          *world
	name, dir  string
	key        keystore.KeySource
	net        *transporttest.Network
	mail       courier.Options
	server     servers.Web
}

// open starts today's program on a profile of the sample.
func (w *world) open(name string) *person {
	w.t.Helper()
	return w.unpack(name).start("")
}

// unpack returns a person with a profile of the sample.
func (w *world) unpack(name string) *person {
	w.t.Helper()
	p, old := w.blank(name), w.Profile(name)
	must(0, old.Unpack(p.dir))(w.t)
	if old.HasPassphrase {
		p.key = keystore.Passphrase{Text: sample.Passphrase}
	}
	if w.Server != nil { // in this scene, the release could use mailboxes
		p.mail = courier.Options{Possible: true, Client: nostr.Config{Dial: dialNothing}}
	}
	return p
}

// blank returns a person with an empty folder.
func (w *world) blank(name string) *person {
	p := &person{w: w, name: name, dir: w.t.TempDir(), key: keystore.KeyFile{}, net: w.net}
	w.people = append(w.people, p)
	return p
}

// byDevice finds a device by its id, since the addresses in a sample are real ones.
type byDevice struct{ *transporttest.Endpoint }

func (e byDevice) Join(ctx context.Context, to wire.Target, ask []byte) ([]byte, demes.DeviceID, error) {
	return e.Endpoint.Join(ctx, wire.Target{Device: to.Device}, ask)
}

// start starts the node. Without a name, it keeps the one that it has.
func (p *person) start(name string) *person {
	t := p.w.t
	t.Helper()
	kept := must(store.Open(p.dir, store.WithKey(p.key), store.WithLog(slog.New(slog.DiscardHandler))))(t)
	if kept.Restored() {
		t.Errorf("%s's profile counts as restored from a backup", p.name)
	}
	p.Node = must(node.New(node.Config{
		Store: kept, Files: must(blob.Open(filepath.Join(p.dir, "files")))(t), Name: name, Mail: p.mail, Server: p.server,
		OpenTransport: func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
			if own, isServer := p.server.(*ownServer); isServer {
				own.SetKey(key)
			}
			return byDevice{p.net.Open(key, handler)}, nil
		},
	}))(t)
	return p
}

func (p *person) stop() {
	if p.Node != nil {
		if err := p.Close(context.Background()); err != nil {
			p.w.t.Errorf("stop %s: %v", p.name, err)
		}
		p.Node = nil
	}
}

// chat returns the id of the chat that began with a title.
func (w *world) chat(title string) demes.ChatID { return must(demes.ParseChatID(w.Chats[title]))(w.t) }

// until waits until a condition holds.
func (w *world) until(what string, holds func() bool) {
	w.t.Helper()
	for end := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(250 * time.Millisecond) {
		if time.Now().After(end) {
			w.t.Fatalf("gave up waiting until %s\n%s", what, w)
		}
	}
}

// String says what every node shows, for failures.
func (w *world) String() (text string) {
	for _, p := range w.people {
		if p.Node == nil {
			continue
		}
		for _, v := range must(p.Chats(w.t.Context()))(w.t) {
			text += fmt.Sprintf("%s in %s: %s, host %v, line %d, index %d, epoch %d, keys %v, history %v, waits for %q, problem %v\n    %q\n", p.name, v.Title,
				v.Phase, v.Host, v.Generation, v.Head.Index, v.Epoch, v.Keys, v.History, v.WaitingText, v.Problem, p.texts(must(demes.ParseChatID(v.ID))(w.t)))
		}
	}
	return text
}

func (p *person) view(id demes.ChatID) demes.ChatView {
	p.w.t.Helper()
	return must(p.Chat(p.w.t.Context(), id))(p.w.t)
}

func (p *person) messages(id demes.ChatID) []demes.MessageView {
	p.w.t.Helper()
	all, _, err := p.Messages(p.w.t.Context(), id, 0, 0, 1000)
	return must(all, err)(p.w.t)
}

// texts returns what the settled messages say.
func (p *person) texts(id demes.ChatID) (texts []string) {
	for _, m := range p.messages(id) {
		if m.State == demes.StateSettled {
			texts = append(texts, m.Text)
		}
	}
	return texts
}

// talk lets everybody write, and waits until all have settled and read that, in one log.
func (w *world) talk(id demes.ChatID, people ...*person) {
	w.t.Helper()
	var said []string
	for _, p := range people {
		said = append(said, fmt.Sprintf("%s writes at %s", p.name, time.Now().Format(time.StampMilli)))
		must(p.SendMessage(w.t.Context(), id, said[len(said)-1], nil, ""))(w.t)
	}
	w.haveRead(id, people, said...)
	w.until("all have the same log and keys", func() bool {
		first := people[0].view(id)
		return !slices.ContainsFunc(people, func(p *person) bool {
			v := p.view(id)
			return v.Head != first.Head || v.EpochCode != first.EpochCode || v.Founder != first.Founder || v.Problem != nil
		})
	})
}

// haveRead waits until some people have settled these texts, each once.
func (w *world) haveRead(id demes.ChatID, people []*person, want ...string) {
	w.t.Helper()
	for _, p := range people {
		w.until(fmt.Sprintf("%s has read %q", p.name, want), func() bool {
			count := map[string]int{}
			for _, text := range p.texts(id) {
				count[text]++
			}
			return !slices.ContainsFunc(want, func(text string) bool { return count[text] != 1 })
		})
	}
}

// join follows an invite.
func (p *person) join(link string) *person {
	t := p.w.t
	t.Helper()
	join := must(p.Join(t.Context(), link, "", ""))(t)
	p.w.until(p.name+" has joined", func() bool {
		v := must(p.JoinStatus(t.Context(), join))(t)
		if v.State == demes.JoinFailed || v.State == demes.JoinRefused {
			t.Fatalf("%s cannot join: %+v", p.name, v.Problem)
		}
		return v.State == demes.JoinJoined
	})
	return p
}

// sharesHistory has the first of some people who may do so turn the history on.
func (w *world) sharesHistory(id demes.ChatID, people ...*person) {
	w.t.Helper()
	for _, p := range people {
		if p.SetSettings(w.t.Context(), id, demes.SettingsChange{History: new(true)}) == nil {
			w.until("the history is on", func() bool { return p.view(id).Settings.History })
			return
		}
	}
	w.t.Fatal("nobody may turn the history on")
}

func (p *person) invite(id demes.ChatID) string {
	link, _, err := p.Invite(p.w.t.Context(), id, 0, 0)
	return must(link, err)(p.w.t)
}

// getsHistory waits until this person shows the same messages as another one. The history counts
// only if replaying it gives the very state that the members have.
func (p *person) getsHistory(id demes.ChatID, of *person) {
	p.w.t.Helper()
	p.w.until(p.name+" has the history", func() bool { return p.view(id).History == nil && slices.Equal(p.ordered(id), of.ordered(id)) })
}

// ordered returns the texts that have a place in the order: not those that one device has set aside.
func (p *person) ordered(id demes.ChatID) (texts []string) {
	for _, m := range p.messages(id) {
		if m.Position != nil {
			texts = append(texts, m.Text)
		}
	}
	return texts
}
