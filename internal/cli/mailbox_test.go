package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

const relayURL = "wss://one.example"

// withRelay runs a test in a scene whose nodes can use a relay.
func withRelay(t *testing.T, test func(s *scene, relay *relaytest.Relay, canMail func(*node.Config))) {
	var relay *relaytest.Relay
	network := relaytest.NewNetwork()
	canMail := func(c *node.Config) {
		c.Mail = courier.Options{Possible: true, Client: nostr.Config{Dial: network.Dial}, Suggested: []string{relayURL}}
	}
	inScene(t, func(_ *testing.T, s *scene) {
		relay = network.Add(relayURL)
		test(s, relay, canMail)
	}, canMail)
}

// wantShown runs a command, and demands some words in what the terminal shows.
func (s *scene) wantShown(command string, texts ...string) {
	s.t.Helper()
	shown := s.run(words(command)...)
	for _, text := range texts {
		if !strings.Contains(shown, text) {
			s.t.Errorf("demes %.40s does not say %q:\n%s", command, text, shown)
		}
	}
}

func TestAScriptContactsNoRelayUntilItsUserAgrees(t *testing.T) {
	withRelay(t, func(s *scene, relay *relaytest.Relay, _ func(*node.Config)) {
		s.ann.Found("Ducks")
		s.wantShown("invite", "demes://join#", "demes node network --mailboxes on")
		s.wantShown("chat mailbox on", "This device does not use mailboxes", "exit 1")
		s.wantShown("chat mailbox", "off")
		if dials := relay.Stats().Dials; dials > 0 {
			t.Errorf("the relay was dialled %d times", dials)
		}

		s.run("node", "network", "--mailboxes", "on")
		s.wantShown("invite --message", "while one of us is online") // it is not the first invite
		s.ann.Found("Geese")
		s.wantShown("invite --message -c Geese", "paste this whole message.", "Guests can open this link while you are offline")
		s.wantShown("chat mailbox -c Geese", relayURL, "ready")
		s.wantShown("chat mailbox off -c Geese", "To undo that, while the members are online: demes chat mailbox on "+relayURL)
		s.wantShown("chat mailbox -c Geese", "off")

		relay.SetDown(true)
		s.ann.Found("Swans")
		s.wantShown("invite -c Swans", "demes://join#", "None of the suggested servers works")
	})
}

func TestTheShellJoinsAndWritesByMail(t *testing.T) {
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		relay.SetFaults(relaytest.Faults{NIPs: []any{1}})
		bo := s.Add("Bo", canMail)
		chat := bo.Found("Ducks")
		s.must(bo.ChangeNetworkSettings(s.t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
		_, err := bo.SetMailbox(s.t.Context(), chat, nil)
		s.must(err)
		link := bo.Link(chat)
		s.rest()
		bo.Kill()

		s.run("node", "network", "--mailboxes", "on")
		s.wantShown("join "+link, "you will join when Bo next opens DeMes", "exit 1")
		s.wantShown("chat joins", "you will join when Bo next opens DeMes")

		bo.Start()
		s.Until("Ann is in", func() bool { return len(s.ann.WaitingJoins(s.t.Context())) == 0 })
		s.rest()
		bo.Kill()
		s.Until("Ann misses Bo", func() bool {
			return !slices.ContainsFunc(s.ann.View(chat).Members, func(m demes.MemberView) bool { return m.Name == "Bo" && m.Online })
		})
		s.wantShown("send quack", "Waiting for Bo. You can close DeMes")
		s.wantShown("chat mailbox", "Waiting for Bo. You can close DeMes.", "ready: It may keep messages for ever.")
		s.wantShown("node doctor", relayURL+" takes and returns messages")

		relay.SetDown(true)
		s.wantShown("send hello?", "Not sent yet. Keep DeMes open", "No server of the mailbox works")
		s.wantShown("chat mailbox", "unreachable", "Not sent yet. Keep DeMes open.")
		s.wantShown("node doctor", relayURL+" does not work", "exit 1")
	})
}

func TestTheShellStartsAPrivateChatByMail(t *testing.T) {
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		s.Group("Ducks", s.ann, bo)
		s.run("node", "network", "--mailboxes", "on")
		s.run("chat", "mailbox", "on")
		time.Sleep(5 * time.Second)
		bo.Stop()
		time.Sleep(time.Minute)

		s.run("new", "--with", "Bo")
		s.wantShown("send -c Bo psst", "Waiting for Bo to join. You can close DeMes", "when you open DeMes again")
		s.wantShown("chat mailbox -c Bo", relayURL)
	})
}

func TestNothingIsPromisedForWhoDoesNotReadTheMailbox(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		s.Group("Ducks", s.ann, bo)
		s.run("node", "network", "--mailboxes", "on")
		s.run("chat", "mailbox", "on")
		time.Sleep(5 * time.Second)
		bo.Stop()
		s.run("send", "Anybody?")
		time.Sleep(time.Minute)
		if shown := s.run("chat", "mailbox"); !strings.Contains(shown, "It may reach Bo only when") || strings.Contains(shown, "You can close") {
			t.Errorf("although Bo has not agreed, demes chat mailbox says:\n%s", shown)
		}

		bo.Start()
		s.must(bo.ChangeNetworkSettings(s.t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
		time.Sleep(time.Minute)
		bo.Stop()
		s.run("send", "Bo?")
		time.Sleep(time.Minute)
		s.wantShown("chat mailbox", "Waiting for Bo. You can close DeMes.")
		s.wantShown("member list", "by mailbox")
	})
}

func TestTheShellShowsARefusalByMailUntilItIsDismissed(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		ctx, bo := s.t.Context(), s.Add("Bo", canMail)
		chat := bo.Found("Ducks")
		s.must(bo.ChangeNetworkSettings(ctx, demes.NetworkChange{Mailboxes: new(true)}))
		_, err := bo.SetMailbox(ctx, chat, nil)
		s.must(err)
		link := bo.Link(chat)
		open, err := bo.Invites(ctx, chat)
		s.must(err)
		s.must(bo.CancelInvite(ctx, chat, open[0].ID))
		s.rest()
		bo.Kill()

		s.run("node", "network", "--mailboxes", "on")
		s.wantShown("join "+link, "you will join when Bo next opens DeMes")
		bo.Start()
		s.Until("Ann is refused", func() bool { return len(s.ann.FailedJoins(ctx)) == 1 })
		id := s.ann.FailedJoins(ctx)[0].Join
		s.wantShown("status", "A join has ended", "To dismiss this: demes chat joins cancel "+id[:4])
		s.wantShown("chat joins", "has ended", "To dismiss this")
		s.run("chat", "joins", "cancel", id[:8])
		if failed := s.ann.FailedJoins(ctx); len(failed) > 0 {
			s.t.Errorf("the refusal is still listed: %+v", failed)
		}
	})
}

// metOnce gives Ann a chat with a mailbox in which she has met Bo and Cy. They are offline.
func (s *scene) metOnce(canMail func(*node.Config)) {
	bo, cy := s.Add("Bo", canMail), s.Add("Cy", canMail)
	s.Group("Ducks", s.ann, bo, cy)
	for _, p := range []*nodetest.Person{s.ann, bo, cy} {
		s.must(p.ChangeNetworkSettings(s.t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
	}
	s.run("chat", "mailbox", "on")
	time.Sleep(25 * time.Minute) // each renews its first keys
	bo.Kill()
	cy.Kill()
	time.Sleep(time.Minute)
}

func TestTheShellNamesWhoIsBeingRemoved(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		s.metOnce(canMail)
		s.wantShown("chat continue", "You may not need this")
		s.wantShown("chat continue --without Bo", "The chat can go on as it is", "exit 1")
		s.run("member", "remove", "Cy", "--yes")
		s.wantShown("send secret", "Waiting for Bo. You can close DeMes")
		s.wantShown("status", "(Cy is being removed)")
		for _, command := range []string{"member list", "chat mailbox"} {
			s.wantShown(command, "Cy is being removed", "waits for 1 of", "in turns")
		}
	})
}

func TestTheDoctorAcceptsADeadRelayWhileASpareWorks(t *testing.T) {
	network := relaytest.NewNetwork()
	inScene(t, func(_ *testing.T, s *scene) {
		const spareURL = "wss://spare.example"
		relay, spare := network.Add(relayURL), network.Add(spareURL)
		s.ann.Found("Ducks")
		s.run("node", "network", "--mailboxes", "on")
		s.run("chat", "mailbox", "on", relayURL, "--spare", spareURL)
		time.Sleep(5 * time.Second)
		relay.SetDown(true)
		if shown := s.run("node", "doctor"); !strings.Contains(shown, "Its chats use another server") || strings.Contains(shown, "choose others") {
			s.t.Errorf("while the spare works, demes node doctor says:\n%s", shown)
		}
		spare.SetDown(true)
		s.wantShown("node doctor", "choose others", "exit 1")
	}, func(c *node.Config) {
		c.Mail = courier.Options{Possible: true, Client: nostr.Config{Dial: network.Dial}}
	})
}

func TestTheShellSaysFirstThatALinkHasExpired(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		link, _, err := bo.Invite(s.t.Context(), bo.Found("Ducks"), 1, time.Minute)
		s.must(err)
		bo.Kill()
		time.Sleep(2 * time.Minute)
		s.wantShown("join "+link, "By this computer's clock, the link expired")
	})
}

func TestAnInvitePromisesNothingWhileItsRelaysAreDown(t *testing.T) {
	withRelay(t, func(s *scene, relay *relaytest.Relay, _ func(*node.Config)) {
		s.ann.Found("Ducks")
		s.run("node", "network", "--mailboxes", "on")
		s.wantShown("invite", "Guests can open this link while you are offline")
		relay.SetDown(true)
		time.Sleep(time.Second)
		s.wantShown("invite", "The mailbox servers in this link do not work now")
	})
}

func TestATextPromisesNothingWhileAnEarlierFileIsUnposted(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		s.must(bo.ChangeNetworkSettings(s.t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
		s.Group("Ducks", s.ann, bo)
		s.run("node", "network", "--mailboxes", "on")
		s.run("chat", "mailbox", "on")
		time.Sleep(5 * time.Second)
		bo.Stop()
		time.Sleep(5 * time.Second)
		path := filepath.Join(s.t.TempDir(), "large.bin")
		s.must(os.WriteFile(path, make([]byte, demes.MaxMailedInParts), 0o600))
		s.run("send", "--file", path)
		s.run("send", "--file", path)
		s.wantShown("send Hello", "Keep DeMes open")
		time.Sleep(time.Hour)
		s.wantShown("send Again", "You can close DeMes")
	})
}

func TestStatusSaysThatARestoredDeviceUsesNoMailboxes(t *testing.T) {
	longtest.OrRace(t)
	const passphrase, warning = "of the file", "Mailboxes are off on this device"
	for name, save := range map[string]func(*scene) ([]byte, error){
		"account file": func(s *scene) ([]byte, error) { return s.ann.ExportAccount(s.t.Context(), passphrase) },
		"backup": func(s *scene) ([]byte, error) {
			var file bytes.Buffer
			err := s.ann.WriteBackup(s.t.Context(), &file, passphrase)
			return file.Bytes(), err
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
				bo := s.Add("Bo", canMail)
				s.Group("Ducks", s.ann, bo)
				s.run("node", "network", "--mailboxes", "on")
				s.run("chat", "mailbox", "on")
				time.Sleep(5 * time.Second)
				file, err := save(s)
				s.must(err)
				bo.Stop()
				s.ann.Stop()

				s.ann = s.Add("Ann's new device", canMail, s.atHome)
				_, err = s.ann.RestoreFile(s.t.Context(), bytes.NewReader(file), passphrase)
				s.must(err)
				s.ann.Stop()
				s.ann.Start()
				s.server.Open(s.ann.Node)
				s.wantShown("status", warning, "demes node network --mailboxes on")
				s.run("node", "network", "--mailboxes", "on")
				if shown := s.run("status"); strings.Contains(shown, warning) {
					s.t.Errorf("mailboxes are on, and the status is:\n%s", shown)
				}
			})
		})
	}
}
