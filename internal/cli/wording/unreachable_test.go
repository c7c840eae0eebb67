package wording

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func chatWith(members ...demes.MemberView) demes.ChatView {
	me := demes.MemberView{Device: "me", Account: "mine", Name: "Me", Online: true}
	return demes.ChatView{ID: "chat", Me: "me", Members: append(members, me)}
}

func cutOff(name string) demes.MemberView {
	return demes.MemberView{Device: name + "'s phone", Account: name, Name: name, Unreachable: true}
}

func TestWhoIsNamedAsUnreachable(t *testing.T) {
	for name, test := range map[string]struct {
		chat demes.ChatView
		want string
	}{
		"offline":             {chatWith(demes.MemberView{Account: "Ana"}), ""},
		"one person":          {chatWith(cutOff("Ana"), cutOff("Ana")), "Your network and Ana's cannot connect"},
		"two":                 {chatWith(cutOff("Ana"), cutOff("Bo")), "Your network cannot connect to those of Ana and Bo"},
		"online on a laptop":  {chatWith(cutOff("Ana"), demes.MemberView{Account: "Ana", Online: true}), ""},
		"the user's own":      {chatWith(cutOff("mine")), ""},
		"a keeper, no person": {chatWith(demes.MemberView{Keeper: true, Unreachable: true}), ""},
	} {
		if got := Unreachable(test.chat); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestAMailboxIsPromisedOnlyWhereBothUseIt(t *testing.T) {
	writes, atOldRelays := cutOff("Ana"), cutOff("Ana")
	writes.ByMail, atOldRelays.ByMail, atOldRelays.NoMailbox = true, true, true
	for name, test := range map[string]struct {
		ana                           demes.MemberView
		mailbox, hasAgreed, mayChange bool
		member, guest                 string
	}{
		"none, for an admin": {cutOff("Ana"), false, true, true, "Once you have connected there", "mailbox: demes chat mailbox on -c chat"},
		"none, not agreed":   {cutOff("Ana"), false, false, true, "demes chat mailbox on -c chat", "--mailboxes on, and then"},
		"none, for a member": {cutOff("Ana"), false, true, false, "The founder or an admin can", "ask the founder or an admin"},
		"not agreed":         {cutOff("Ana"), true, false, true, "--mailboxes on", "--mailboxes on"},
		"unknown to Ana":     {cutOff("Ana"), true, true, true, "only once both sides", "new link"},
		"at other relays":    {atOldRelays, true, true, true, "only once both sides", "new link"},
		"in use":             {writes, true, true, true, "Texts and small files arrive", "new link"},
	} {
		chat := chatWith(test.ana)
		chat.Mailbox = test.mailbox
		if got := UnreachableAdvice(chat, test.hasAgreed, test.mayChange); !strings.Contains(got, test.member) {
			t.Errorf("%s: %q, want %q", name, got, test.member)
		}
		if got := GuestAdvice(chat, test.hasAgreed, test.mayChange); !strings.Contains(got, test.guest) {
			t.Errorf("%s, about a guest: %q, want %q", name, got, test.guest)
		}
	}
}

func TestAFileIsCutOffOnlyIfItsHolderIs(t *testing.T) {
	chat := chatWith(cutOff("Ana"), demes.MemberView{Device: "Bo's phone", Account: "Bo"})
	from := func(device string, wait demes.FileWait) bool {
		return IsCutOff(chat, demes.FileView{Waits: wait, WaitsFor: &demes.Peer{Device: device}})
	}
	if !from("Ana's phone", demes.WaitsForConnection) {
		t.Error("Ana's large file is not cut off")
	}
	if from("Ana's phone", demes.WaitsForMailbox) || from("Bo's phone", demes.WaitsForConnection) {
		t.Error("a file that comes by mail, or from Bo who is offline, is cut off")
	}
}

func TestEachCommandHintBelongsToAProblemOfTheNode(t *testing.T) {
	file, err := os.ReadFile("../../../web/locales/en.json")
	if err != nil {
		t.Fatal(err)
	}
	var sentences map[string]any
	if err := json.Unmarshal(file, &sentences); err != nil {
		t.Fatal(err)
	}
	for title := range commandHints {
		if _, isSaid := sentences[title]; !isSaid {
			t.Errorf("the node no longer says %q", title)
		}
	}
}
