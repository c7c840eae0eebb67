package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// leftAlone gives Ann a chat with a mailbox, whose other members have read it and are offline.
func (s *scene) leftAlone(others ...*nodetest.Person) demes.ChatID {
	chat := s.ann.Found("Ducks")
	s.run("node", "network", "--mailboxes", "on")
	s.run("chat", "mailbox", "on")
	for _, p := range others {
		s.must(p.ChangeNetworkSettings(s.t.Context(), demes.NetworkChange{Mailboxes: new(true)}))
		p.Enter(s.ann.Link(chat))
	}
	time.Sleep(time.Minute)
	for _, p := range others {
		p.Stop()
	}
	time.Sleep(time.Minute)
	return chat
}

func TestTheStatusSaysWhatIsNotSent(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		s.leftAlone(s.Add("Bo", canMail))
		relay.SetDown(true)
		s.run("send", "hello?")
		s.wantShown("status", "Not sent yet. Keep DeMes open.")
		s.run("node", "network", "--mailboxes", "off")
		s.wantShown("status", "Not sent yet", "which this device does not use")
		relay.SetDown(false)
		s.run("node", "network", "--mailboxes", "on")
		s.Until("the status names nothing unsent", func() bool {
			time.Sleep(time.Second)
			return !strings.Contains(s.run("status"), "Not sent")
		})
	})
}

func TestTheStatusSaysHowFarAFileIsPosted(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		chat := s.leftAlone(s.Add("Bo", canMail))
		relay.SetFaults(relaytest.Faults{PerMinute: 15}) // about two parts
		s.ann.Share(chat, demes.NewFile{Name: "big.bin", Type: "application/octet-stream"}, make([]byte, 4*demes.MaxMailedFile))
		var shown []string
		for range 30 {
			time.Sleep(2 * time.Second)
			shown = append(shown, s.run("status"))
		}
		all := strings.Join(slices.Compact(shown), "")
		if !regexp.MustCompile(`Keep DeMes open: the mailbox has (25|50|75)% of the file`).MatchString(all) {
			s.t.Errorf("the status never shows a part of the file as posted:\n%s", all)
		}
	})
}

func TestTheShellSaysWhetherTheMailboxHasARevocation(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		phone, tablet := s.AddDevice(s.ann, "phone", canMail), s.AddDevice(s.ann, "tablet", canMail)
		s.leftAlone(s.Add("Bo", canMail), phone, tablet)
		s.wantShown("device revoke "+phone.DeviceID.String(), "the news is there")
		relay.SetDown(true)
		s.wantShown("device revoke "+tablet.DeviceID.String(), "does not have the news")
		s.wantShown("status", "does not have the news")
		s.wantShown("device list", "does not have the news")
	})
}

func TestNoTextIsPostedOnceTheMailboxIsCalledOff(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		chat := s.leftAlone(bo)
		relay.SetFaults(relaytest.Faults{Delay: time.Second})
		s.wantShown("chat mailbox off", "Messages now travel only")
		s.run("send", "after")
		time.Sleep(time.Minute)
		s.ann.Stop()
		bo.Start()
		time.Sleep(time.Minute)
		if v := bo.View(chat); v.Mailbox || v.Desk.Unread > 0 {
			s.t.Errorf("Bo's mailbox is on: %v, and he has got %d messages", v.Mailbox, v.Desk.Unread)
		}
	})
}

func TestAMailboxIsNotCalledOffWhileTheChangeWaits(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		s.metOnce(canMail)
		s.wantShown("chat mailbox off", "The mailbox is being turned off")
		s.wantShown("chat mailbox", "The mailbox is being turned off")
	})
}

func TestSendSaysThatAMemberHasToBeOnlineAfterOffAndOn(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		s.leftAlone(s.Add("Bo", canMail))
		s.run("chat", "mailbox", "off")
		time.Sleep(time.Minute)
		relay.SetFaults(relaytest.Faults{Delay: time.Second / 5})
		s.ann.Stop()
		s.ann.Start()
		s.server.Open(s.ann.Node)
		s.run("chat", "mailbox", "on")
		s.wantShown("send again", "when another member is online")
	})
}

func TestATextIsNotShownAsPostedToAMemberWhoHasTheMailboxOff(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		bo := s.Add("Bo", canMail)
		s.leftAlone(bo)
		visitInTurn := func() {
			s.ann.Stop()
			bo.Start()
			time.Sleep(6 * time.Second)
			bo.Stop()
			s.ann.Start()
			s.server.Open(s.ann.Node)
			time.Sleep(3 * time.Second)
		}
		s.run("chat", "mailbox", "off")
		s.run("send", "off")
		visitInTurn()
		s.run("chat", "mailbox", "on")
		s.run("send", "on")
		visitInTurn()
		time.Sleep(time.Minute)
		s.wantShown("chat mailbox", "when another member is online")
	})
}

func TestTheShellSaysWhetherTheMailboxHasAnEditOrALeave(t *testing.T) {
	longtest.OrRace(t)
	const sign = "Not sent to everybody yet. Keep DeMes open"
	for _, command := range []string{"message edit 1 corrected", "message delete 1", "chat leave -y"} {
		for _, isDown := range []bool{true, false} {
			t.Run(command, func(t *testing.T) {
				withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
					s.leftAlone(s.Add("Bo", canMail))
					s.run("send", "hello")
					relay.SetDown(isDown)
					time.Sleep(time.Second)
					if shown := s.run(strings.Fields(command)...); strings.Contains(shown, sign) != isDown {
						s.t.Errorf("the relay is down: %v, and the command says %q", isDown, shown)
					}
				})
			})
		}
	}
}

func TestSendWaitsForTheMailboxIfOnlyAServerIsOnline(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		s.leftAlone(s.Add("Bo", canMail))
		link := regexp.MustCompile(`demes://\S+`).FindString(s.run("invite", "--keeper"))
		s.Add("Kim", func(c *node.Config) { c.Keeper = true }).Enter(link)
		if shown := s.run("send", "first"); strings.Contains(shown, "DeMes open") {
			s.t.Errorf("with a working relay, send says %q", shown)
		}
		relay.SetDown(true)
		s.wantShown("send second", "Keep DeMes open")
	})
}

func TestTheShellSaysWhetherTheMailboxHasARemoval(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		const sign = "Not sent to everybody yet. Keep DeMes open"
		bo := s.Add("Bo", canMail)
		chat := s.leftAlone(bo, s.Add("Cy", canMail), s.Add("Di", canMail))
		s.run("member", "remove", "Cy", "-y")
		if strings.Contains(s.run("status"), sign) {
			s.t.Error("the command returns before the mailbox has the removal")
		}
		relay.SetDown(true)
		s.wantShown("member remove Di -y", sign) // its commit waits for the first one
		s.wantShown("status", sign)
		s.wantShown("chat mailbox", sign)
		relay.SetDown(false)
		s.Until("the mailbox has the removal", func() bool {
			time.Sleep(time.Second)
			return !strings.Contains(s.run("status"), sign)
		})
		s.ann.Kill()
		bo.Start()
		s.Until("Bo has heard of both removals", func() bool { return len(bo.View(chat).Removing) == 2 })
	})
}

func TestTheShellSaysThatMessagesAreMissing(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, relay *relaytest.Relay, canMail func(*node.Config)) {
		const sign = "Some messages are missing"
		bo := s.Add("Bo", canMail)
		chat := s.leftAlone(bo)
		s.ann.Kill()
		bo.Start()
		bo.Say(chat, "lost")
		time.Sleep(time.Minute)
		relay.Forget()
		bo.Say(chat, "kept")
		time.Sleep(time.Minute)
		bo.Kill()
		for range 2 { // the second run no longer reads Bo's letter
			s.ann.Start()
			s.server.Open(s.ann.Node)
			time.Sleep(time.Hour)
			for _, command := range []string{"status", "tail --once", "chat mailbox"} {
				s.wantShown(command, sign)
			}
			s.ann.Kill()
		}
		bo.Start()
		time.Sleep(time.Minute)
		bo.Kill()
		s.ann.Start()
		s.server.Open(s.ann.Node)
		time.Sleep(time.Minute)
		if shown := s.run("tail", "--once"); strings.Contains(shown, sign) || !strings.Contains(shown, "lost") {
			s.t.Errorf("after Bo's answer, tail shows:\n%s", shown)
		}
	})
}

func TestTheShellSaysThatAMailboxIsStillUsed(t *testing.T) {
	longtest.OrRace(t)
	withRelay(t, func(s *scene, _ *relaytest.Relay, canMail func(*node.Config)) {
		s.leftAlone(s.Add("Bo", canMail), s.Add("Cy", canMail))
		s.run("chat", "mailbox", "off")
		s.wantShown("send hello", "messages may still be left there")
	})
}
