package sweep

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	passphrase = "seven green geese fly over the pond\n"
	// profileDuration is how long a new device is profiled.
	profileDuration = 20 * time.Second
)

// sweepSteps times what runs once, or changes the scene for good. A new device counts until it rests.
func (s *scene) sweepSteps() {
	s.timeCommand("chat export", "--chat {chat} {dir}/chat.html", "")
	s.timeCommand("chat verify", "{dir}/chat.html", "")
	s.timeCommand("account backup save", "{dir}/backup -", passphrase)
	s.timeRestore()
	s.timeLinking()
	s.timeGuest()
	s.timeCommand("chat clear", "--chat {chat} --yes", "")
}

func (s *scene) timeCommand(command, sample, input string) {
	before := s.node.ProcessorTime()
	own, err := s.runCommand(s.node.Dir, command+" "+sample, input)
	s.must(err)
	s.untimed = slices.DeleteFunc(s.untimed, func(name string) bool { return name == "demes "+command })
	s.times["demes "+command] = own + s.node.ProcessorTime() - before
}

// timeRestore restores the backup while no member is online.
func (s *scene) timeRestore() {
	members := s.group.Running()
	for _, n := range members {
		n.Pause()
		defer n.Resume()
	}
	restored := s.group.Enlist("Restored")
	own, err := s.runCommand(restored.Dir, "account import {dir}/backup -", passphrase)
	s.must(err)
	restored.Start()
	s.times["a restore"] = own + s.timeUntilRest("restore", restored)
}

func (s *scene) timeLinking() {
	var invite demes.InviteView
	s.node.Must("POST", "/account/devices", nil, &invite)
	linked := s.group.Enlist("Linked")
	started := make(chan error, 1)
	go func() { started <- linked.TryStart(context.Background(), "--link", invite.Link) }()
	s.group.Until(group.WaitTimeout, "the new device's request", func() error {
		var devices demes.DevicesView
		s.node.Must("GET", "/account/devices", nil, &devices)
		if devices.Pending == nil {
			return errors.New("there is none")
		}
		return s.node.Call("POST", "/account/devices/confirm", map[string]string{"code": devices.Pending.Code}, nil)
	})
	s.must(<-started)
	s.times["a linked device"] = s.timeUntilRest("link", linked)
}

func (s *scene) timeGuest() {
	s.node.Must("PATCH", "/chats/"+s.group.Chat, map[string]any{"settings": map[string]any{"history": true}}, nil)
	s.awaitRest(s.node)
	guest := s.group.Add()
	guest.Join(s.node.Invite())
	s.times["a guest with the history"] = s.timeUntilRest("guest", guest)
}

// timeUntilRest returns all processor time of a new node, once it has the first chat's messages and rests. It then ends it.
func (s *scene) timeUntilRest(step string, n *group.Node) time.Duration {
	defer n.Kill()
	if s.profiles != "" {
		raw, err := n.API().Profile(context.Background(), profileDuration)
		s.must(err)
		s.must(os.WriteFile(filepath.Join(s.profiles, step+".pprof"), raw, 0o600))
	}
	s.group.Until(20*group.WaitTimeout, n.Name+" to have the first message", func() error {
		page, err := n.API().Messages(context.Background(), s.group.Chat, "before=2")
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(page.Messages, func(m demes.MessageView) bool { return m.Text != "" }) {
			return errors.New("it has no text yet")
		}
		return nil
	})
	s.awaitRest(n)
	return n.ProcessorTime()
}
