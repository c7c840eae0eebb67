package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// TestScripts plays conversations, each in a scene of its own. Lines that begin with "$ demes"
// are Ann's commands, and what follows is what they print; "!" marks standard error, and "exit"
// an exit code that is not 0. Lines that begin with ">" say what else happens (script.happen).
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.script")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { play(t, filepath.Base(file)) })
	}
}

// TestWhileOthersAreAway plays conversations in chats whose other members are away.
func TestWhileOthersAreAway(t *testing.T) {
	longtest.OrRace(t)
	play(t, "away/continue.script")
	play(t, "away/people.script")
}

// TestWhileMembersAreApart plays conversations in chats that go on in two copies, or whose host
// does nothing.
func TestWhileMembersAreApart(t *testing.T) {
	longtest.OrRace(t)
	play(t, "away/apart.script")
	play(t, "away/stalled.script")
}

func TestAChangeOfMembersSaysWhomItWaitsFor(t *testing.T) {
	longtest.OrRace(t)
	play(t, "away/members.script")
}

// TestChatsThatComeBack shows the chats of an imported account before it is in them.
func TestChatsThatComeBack(t *testing.T) {
	longtest.OrRace(t)
	play(t, "away/returning.script")
}

// play compares a script of testdata with what happens.
func play(t *testing.T, name string) {
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	inScene(t, func(t *testing.T, in *scene) {
		s := &script{scene: in}
		var out strings.Builder
		for line := range strings.Lines(string(text)) {
			switch mark, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); mark {
			case "#":
				out.WriteString(line)
			case ">":
				out.WriteString(line)
				s.happen(rest)
			case "$":
				out.WriteString(line + s.command(strings.TrimPrefix(rest, "demes ")))
			}
		}
		golden(t, name, out.String())
	})
}

// script is a scene in which what is random has a fixed stand-in, both in commands and in what
// they print.
type script struct {
	*scene
	chats []string // their ids, in the order in which they appeared
	link  string   // the last one made; it is written as LINK
	code  string   // the last one that a person was shown to compare
}

const codeStandIn = "123456"

func chatStandIn(i int) string { return demes.ChatID{byte(i + 1)}.String() }

// command runs a line such as: send - <<< its input.
func (s *script) command(line string) string {
	line, input, _ := strings.Cut(line, " <<< ")
	args := words(line)
	for i, word := range args {
		args[i] = s.real(word)
	}
	shown := s.tell(s.real(input), args...)
	s.noteChats()
	return s.withStandIns(shown)
}

// real returns what a word of a script stands for.
func (s *script) real(word string) string {
	for i, id := range s.chats {
		if word == strings.ToLower(word) && choose.BeginsID(word, chatStandIn(i)) {
			return id[:len(word)]
		}
	}
	return cmp.Or(map[string]string{"LINK": s.link, codeStandIn: s.code}[word], word)
}

var (
	linkText = regexp.MustCompile(`demes://(join|device)#\S{20,}`)
	// random are the other things that differ between runs, with their stand-ins.
	random = map[*regexp.Regexp]string{
		regexp.MustCompile(`"(term|index|final|score_ms)":\w+`): `"$1":ANY`, // a new chat answers before or after its first election
		regexp.MustCompile(`must see the code \d{6}`):           "must see the code " + codeStandIn,
		regexp.MustCompile(`"(hash|epoch_code|join)":"[^"]+"`):  `"$1":"RANDOM"`,
		regexp.MustCompile(`\d{5}( \d{5}){5}`):                  "12345 67890 12345 67890 12345 67890",
		// The node answers before or after a revoked device has left the chats. If it is listed, it says so.
		regexp.MustCompile(`^DEVICE .*\n.* this device\n(?:.* revoked; it is being taken out of the chats\n)?(\nThe device is revoked)`): "THE DEVICES\n$1",
	}
)

func (s *script) withStandIns(text string) string {
	if link := linkText.FindString(text); link != "" {
		drawn, err := qrcode.Text(link)
		s.must(err)
		s.link, text = link, strings.NewReplacer(link, "LINK", drawn, "QR CODE OF THE LINK\n").Replace(text)
	}
	pairs := []string{s.dir, "DATA"}
	for i, id := range s.chats {
		pairs = append(pairs, id, chatStandIn(i), wording.Short(id), wording.Short(chatStandIn(i)))
	}
	if s.ann != s.Person("Ann") {
		pairs = append(pairs, s.ann.DeviceID.String(), "NEW DEVICE")
	}
	if s.code != "" {
		pairs = append(pairs, s.code, codeStandIn)
	}
	text = strings.NewReplacer(pairs...).Replace(text)
	for form, standIn := range random {
		text = form.ReplaceAllString(text, standIn)
	}
	return text
}

// noteChats gives new chats their stand-ins.
func (s *script) noteChats() {
	for _, chat := range s.allChats() {
		if !slices.Contains(s.chats, chat.ID) {
			s.chats = append(s.chats, chat.ID)
		}
	}
}

// allChats lists the chats of all running nodes, as each of them sees them.
func (s *script) allChats() (all []demes.ChatView) {
	for _, p := range s.People() {
		if p.Running() {
			chats, err := p.Chats(s.t.Context())
			s.must(err)
			all = append(all, chats...)
		}
	}
	return all
}

// member finds a chat by its title, and the first running node that is in it.
func (s *script) member(title string) (*nodetest.Person, demes.ChatID) {
	for _, chat := range s.allChats() {
		for _, p := range s.People() {
			if chat.Title == title && chat.Phase == demes.PhaseLive && chat.Me == p.DeviceID.String() {
				id, err := demes.ParseChatID(chat.ID)
				s.must(err)
				return p, id
			}
		}
	}
	s.t.Fatalf("nobody who is online is in %q", title)
	return nil, demes.ChatID{}
}

// happen does what a line such as "Bo joins Ducks" or "1m passes" says. A person is added when
// the script first names them.
func (s *script) happen(line string) {
	defer s.noteChats()
	defer s.rest()
	subject, action, _ := strings.Cut(line, " ")
	if wait, err := time.ParseDuration(subject); err == nil && action == "passes" {
		time.Sleep(wait)
		return
	}
	if line == "Bo and Cy crash" { // at once: after one of them, the council would mend itself
		s.Person("Bo").Kill()
		s.Person("Cy").Kill()
		return
	}
	p := s.Person(subject)
	if p == nil {
		p = s.Add(subject, func(cfg *node.Config) { cfg.DeviceName, cfg.OpenLobby = subject, action == "opens a lobby for all" })
	}
	switch action {
	case "opens a lobby for all": // by its configuration
	case "stops":
		p.Stop()
	case "starts":
		p.Start()
		s.server.Open(s.ann.Node)
	case "knocks":
		s.knock(p)
	case "asks to be added":
		asked, err := p.Restore(s.t.Context(), demes.RestoreFrom{Link: s.link})
		s.must(err)
		s.code = asked.Code
	case "asks again soon":
		link := s.link
		time.AfterFunc(10*time.Second, func() { _, _ = p.Restore(s.t.Context(), demes.RestoreFrom{Link: link}) })
	case "is no longer heard":
		s.muted.Store(true)
	case "imports her account on a new device":
		s.moveAnn()
	default:
		verb, title, _ := strings.Cut(action, " ")
		s.happenInChat(p, verb, title)
	}
}

func (s *script) happenInChat(p *nodetest.Person, verb, title string) {
	switch verb {
	case "founds":
		s.link = p.Link(p.Found(title))
	case "joins":
		host, chat := s.member(title)
		s.Ready(p.Enter(host.Link(chat)), host, p)
	case "leaves":
		_, chat := s.member(title)
		s.must(p.LeaveChat(s.t.Context(), chat))
	default:
		s.t.Fatalf("a script cannot say %q", verb)
	}
}

// knock has somebody ask at Ann's lobby.
func (s *script) knock(p *nodetest.Person) {
	join, err := p.Join(s.t.Context(), "", s.ann.DeviceID.String(), "")
	s.must(err)
	s.Until(p.Name+" sees a code", func() bool {
		view, err := p.JoinStatus(s.t.Context(), join)
		s.must(err)
		s.code = view.Code
		return s.code != ""
	})
}

// moveAnn stops Ann's node, and serves a new one that has imported her account.
func (s *script) moveAnn() {
	const passphrase = "of the file"
	file, err := s.ann.ExportAccount(s.t.Context(), passphrase)
	s.must(err)
	s.ann.Stop()
	s.ann = s.Add("Ann's new device", s.atHome)
	_, err = s.ann.Restore(s.t.Context(), demes.RestoreFrom{File: file, Passphrase: passphrase})
	s.must(err)
	s.ann.Stop()
	s.ann.Start()
	s.server.Open(s.ann.Node)
}

// words splits a line as a shell does, with double quotes.
func words(line string) (list []string) {
	for _, match := range regexp.MustCompile(`"([^"]*)"|(\S+)`).FindAllStringSubmatch(line, -1) {
		list = append(list, match[1]+match[2])
	}
	return list
}
