package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	fewGroups, manyGroups = 10, 100
	groupPhones           = 20
	groupTexts            = 30
	groupStarts           = 3
	// settling lets the server finish what a step has caused.
	settling = 3 * time.Second
	// quietDuration is how long a server without visitors is measured.
	quietDuration = 30 * time.Second
)

// servedGroups is a real server with real groups. Each is founded by phones of its own, which then close. Those of the
// first group open again to be measured.
type servedGroups struct {
	*bench
	group   *group.Group
	address string
	server  *exec.Cmd

	firstChat    string
	count, texts int
}

// cost is one figure of a server.
type cost struct {
	what, unit string
	value      float64
}

// groupsLoad compares what a server needs for few groups and for many.
func groupsLoad(b *bench) string {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	s := &servedGroups{bench: b, group: b.group(), address: b.freeAddress()}
	s.server = b.startServer(ctx, s.group.Folder(0), s.address)
	defer s.stop()
	few := s.measureAt(ctx, fewGroups)
	many := s.measureAt(ctx, manyGroups)
	var results []string
	for i, one := range few {
		ratio := b.record(one.what+" ratio", many[i].value/one.value)
		results = append(results, fmt.Sprintf("%s %.3g → %.3g %s (%.1f times)", one.what, one.value, many[i].value, one.unit, ratio))
	}
	return strings.Join(results, "; ")
}

// measureAt adds groups up to a number, and measures the server.
func (s *servedGroups) measureAt(ctx context.Context, groups int) (costs []cost) {
	for ; s.count < groups; s.count++ {
		s.firstChat = cmp.Or(s.firstChat, s.addGroup(ctx))
	}
	start := s.restartCost(ctx)
	linked, mailed := s.textCosts()
	<-time.After(settling)
	quiet := s.costOf(func() { <-time.After(quietDuration - settling) })
	peak := s.memoryMB(s.server.Process.Pid, "VmHWM:")
	backup, backupSize := s.backupCost(ctx)
	costs = []cost{
		{"a text by links", "ms", linked}, {"a text by mail", "ms", mailed}, {"quiet", "% of a core", 100 * quiet / milliseconds(quietDuration)},
		{"peak", "MB", peak}, {"start", "ms", start}, {"backup", "ms", backup}, {"its size", "MB", backupSize},
	}
	s.Logf("%s: %d groups: %v", s.name, groups, costs)
	return costs
}

// openPhones opens the phones of a group. The server has the first folder.
func (s *servedGroups) openPhones(number int) (phones []browser) {
	for i := range groupPhones {
		phones = append(phones, openBrowser(s.group, 1+number*groupPhones+i))
	}
	return phones
}

func closePhones(phones []browser) {
	for _, one := range phones {
		_ = one.Close(context.Background()) // the server's figures do not depend on it
	}
}

// addGroup founds a group, in which all phones then get a text. The guests are hidden, since links cost them most.
func (s *servedGroups) addGroup(ctx context.Context) (chat string) {
	s.Logf("%s: founding group %d", s.name, s.count+1)
	phones := s.openPhones(s.count)
	defer closePhones(phones)
	chat, link := s.foundHomeChat(ctx, phones[0], groupPhones-1)
	for _, guest := range phones[1:] {
		guest.SetHidden(true)
		guest.must("POST", "/joins", map[string]string{"link": link}, nil)
	}
	for _, guest := range phones[1:] {
		s.group.Until(2*familyTimeout, "a guest", func() error { return guest.call("GET", "/chats/"+chat, nil, nil) })
	}
	s.deliverText(phones[0], phones, chat)
	return chat
}

// deliverText sends a text, and waits until all readers show it.
func (s *servedGroups) deliverText(author browser, readers []browser, chat string) {
	s.texts++
	text := fmt.Sprint("Text ", s.texts)
	author.must("POST", "/chats/"+chat+"/messages", map[string]string{"text": text}, nil)
	author.FlushMail()
	for _, reader := range readers {
		s.group.Until(familyTimeout, text, func() error {
			var page struct{ Messages []demes.MessageView }
			err := reader.call("GET", "/chats/"+chat+"/messages?limit=5", nil, &page)
			if !slices.ContainsFunc(page.Messages, func(m demes.MessageView) bool { return m.Text == text }) {
				return errors.Join(err, errors.New("it has not arrived"))
			}
			return nil
		})
	}
}

// textCosts returns the server's processor time for a text that all phones of the first group get, in ms.
func (s *servedGroups) textCosts() (linked, mailed float64) {
	phones := s.openPhones(0)
	defer closePhones(phones)
	measure := func() float64 {
		<-time.After(settling)
		return s.costOf(func() {
			for i := range groupTexts {
				s.deliverText(phones[i%groupPhones], phones, s.firstChat)
			}
		}) / groupTexts
	}
	for _, one := range phones {
		one.awaitLinks(s.firstChat, groupPhones)
	}
	linked = measure()
	for _, one := range phones {
		one.SetHidden(true)
	}
	return linked, measure()
}

// restartCost returns the median of the processor time until the server has listed its chats and settled, in ms.
func (s *servedGroups) restartCost(ctx context.Context) float64 {
	var costs []float64
	for range groupStarts {
		s.stop()
		s.server = s.startServer(ctx, s.group.Folder(0), s.address)
		s.group.Until(familyTimeout, "a start", func() error { return s.command(ctx, "chat", "list").Run() })
		<-time.After(settling)
		costs = append(costs, s.used())
	}
	slices.Sort(costs)
	return costs[len(costs)/2]
}

// backupCost returns the processor time of the running server and of the command for a backup, in ms, and its MB.
func (s *servedGroups) backupCost(ctx context.Context) (cost, size float64) {
	dir := s.folder()
	save := s.command(ctx, "account", "backup", "save", filepath.Join(dir, "backup"), "-")
	save.Stdin = strings.NewReader("the passphrase of a benchmark\n")
	cost = s.costOf(func() {
		if out, err := save.CombinedOutput(); err != nil {
			s.Fatalf("back up: %v: %s", err, out)
		}
	})
	return cost + milliseconds(save.ProcessState.UserTime()+save.ProcessState.SystemTime()), float64(s.sizeOf(dir)) / 1e6
}

func (s *servedGroups) command(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, s.binary, append(args, "--data", s.group.Folder(0))...)
}

func (s *servedGroups) stop() {
	_ = s.server.Process.Kill() // it may have ended
	_ = s.server.Wait()
}

// costOf returns the server's processor time for a step, in ms.
func (s *servedGroups) costOf(step func()) float64 {
	before := s.used()
	step()
	<-time.After(settling)
	return s.used() - before
}

// used returns the server's processor time since its start, in ms.
func (s *servedGroups) used() float64 {
	used, err := group.ProcessorTime(s.server.Process.Pid)
	s.must(err)
	return milliseconds(used)
}

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }
