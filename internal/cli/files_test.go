package cli

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// eventually repeats a command until what it prints is as wanted.
func (h home) eventually(what string, holds func(out string) bool, args ...string) {
	h.t.Helper()
	deadline, look := time.Now().Add(time.Minute), time.NewTicker(50*time.Millisecond)
	defer look.Stop()
	for {
		out, errs, _ := h.said(args...)
		if holds(out) {
			return
		}
		if time.Now().After(deadline) {
			h.t.Fatalf("gave up waiting: %s\n%s%s", what, out, errs)
		}
		<-look.C
	}
}

func (h home) must(args ...string) string {
	h.t.Helper()
	out, errs, code := h.said(args...)
	if code != exitOK {
		h.t.Fatalf("%v: %s", args, errs)
	}
	return out
}

// group starts nodes with a live chat. It returns how to talk to each.
func (h home) group(names ...string) (nodes []*process, people [][]string) {
	h.t.Helper()
	for _, name := range names {
		person := []string{"--profile", name}
		how := []string{"--port", "0", "--open-lobby"}
		if len(nodes) > 0 {
			how = []string{"--port", "0", "--join", "localhost:" + nodes[0].port}
		}
		nodes, people = append(nodes, h.start(append(person, how...)...)), append(people, person)
		h.eventually(name+" is there", func(out string) bool { return strings.Contains(out, name) }, append(people[0], "member", "list")...)
	}
	h.must(append(people[0], "chat", "start")...)
	for _, person := range people {
		h.eventually("the chat is live", func(out string) bool { return strings.Contains(out, "live") }, append(person, "chats")...)
	}
	return nodes, people
}

// file makes a file with bytes at random.
func (h home) file(name string, size int) (path string, content []byte) {
	h.t.Helper()
	path, content = filepath.Join(h.dir, name), make([]byte, size)
	_, _ = rand.Read(content)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		h.t.Fatal(err)
	}
	return path, content
}

// kept returns how many files a profile has on its disk.
func (h home) kept(profile string) int {
	files, _ := filepath.Glob(filepath.Join(h.dir, "data", "demes", profile, "files", "*"))
	return len(files)
}

// TestALargeFileIsCopiedAgainWhenAMemberLeaves has two copies of a file, on real nodes.
func TestALargeFileIsCopiedAgainWhenAMemberLeaves(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	names := []string{"ann", "bo", "cy"}
	nodes, people := h.group(names...)
	ann := people[0]
	h.must(append(ann, "chat", "settings", "--copies", "2")...)
	path, content := h.file("film.bin", 6<<20)
	h.must(append(ann, "send", "--file", path)...)
	h.eventually("there are two copies", func(out string) bool { return strings.Contains(out, "2 of 3") }, append(ann, "file", "list")...)
	first, second := 1, 2
	if h.kept(names[first]) == 0 {
		first, second = second, first
	}
	h.must(append(people[first], "chat", "leave", "--yes")...)
	h.eventually("there are two copies again", func(out string) bool { return strings.Contains(out, "2 of 2") }, append(ann, "file", "list")...)
	nodes[0].stop(h, people[0]...)
	target := filepath.Join(h.dir, "got.bin")
	h.must(append(people[second], "file", "save", "film.bin", "-o", target)...)
	if got, err := os.ReadFile(target); err != nil || !bytes.Equal(got, content) {
		t.Errorf("%s has %d bytes after the sender has gone: %v", names[second], len(got), err)
	}
}

// TestAKeeperHasFilesForSomebodyWhoIsAway between two people who are never online together.
func TestAKeeperHasFilesForSomebodyWhoIsAway(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	nodes, people := h.group("ann", "bo")
	ann, bo := people[0], people[1]
	link := strings.TrimSpace(h.must(append(ann, "invite", "--keeper")...))
	h.start("--profile", "keeper", "--port", "0", "--keeper", "--join", link)
	for _, person := range people {
		h.eventually("the keeper is connected", func(out string) bool { return strings.Contains(out, "direct") && strings.Contains(out, "keeper") }, append(person, "member", "list")...)
	}
	nodes[1].stop(h, people[1]...)
	path, content := h.file("duck.bin", 600_000)
	h.must(append(ann, "send", "--file", path)...)
	h.eventually("the keeper has the file", func(out string) bool { return strings.Contains(out, "1 of 2 + 1 server") }, append(ann, "file", "list")...)
	nodes[0].stop(h, people[0]...)
	h.start(append(bo, "--port", "0")...)
	h.eventually("Bo knows of the file", func(out string) bool { return strings.Contains(out, "duck.bin") }, append(bo, "file", "list")...)
	target := filepath.Join(h.dir, "got.bin")
	h.must(append(bo, "file", "save", "duck.bin", "-o", target)...)
	if got, err := os.ReadFile(target); err != nil || !bytes.Equal(got, content) {
		t.Errorf("Bo got %d bytes from the keeper: %v", len(got), err)
	}
}

// TestAFileGoesFromOneNodeToTheOther sends a file between real nodes, fetches it after an
// interruption, and deletes it on both.
func TestAFileGoesFromOneNodeToTheOther(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	_, people := h.group("ann", "bo")
	ann, bo := people[0], people[1]

	path, content := h.file("duck.bin", 600_000)
	second := filepath.Join(h.dir, "lake.txt")
	if err := os.WriteFile(second, []byte("lake"), 0o600); err != nil {
		t.Fatal(err)
	}
	h.must(append(ann, "send", "--file", path, "--file", second, "our", "duck")...)
	h.eventually("both have it", func(out string) bool { return strings.Contains(out, "duck.bin") && strings.Count(out, "2 of 2") == 2 }, append(bo, "file", "list")...)
	if out := h.must(append(bo, "tail", "--once")...); !strings.Contains(out, "[duck.bin, 600 KB] [lake.txt, 4 bytes] our duck") {
		t.Errorf("tail shows %q", out)
	}

	if out := h.must(append(bo, "search", "--has-file", "lake")...); !strings.Contains(out, "our duck") {
		t.Errorf("a search by the name of a file shows %q", out)
	}

	id, _, _ := strings.Cut(strings.Split(h.must(append(bo, "file", "list")...), "\n")[1], " ")
	target := filepath.Join(h.dir, "got.bin")
	if err := os.WriteFile(target+"."+id+".part", content[:250_000], 0o600); err != nil { // an interrupted get
		t.Fatal(err)
	}
	h.must(append(bo, "file", "save", "duck.bin", "-o", target)...)
	if got, err := os.ReadFile(target); err != nil || !bytes.Equal(got, content) {
		t.Errorf("got %d bytes, or others: %v", len(got), err)
	}
	if _, errs, code := h.said(append(bo, "file", "save", "duck.bin", "-o", target)...); code != exitError || !strings.Contains(errs, "exists already") {
		t.Errorf("a file was overwritten: %s", errs)
	}

	if out := h.must(append(bo, "file", "save", "lake.txt", "-o", "-")...); out != "lake" {
		t.Errorf("the file was printed as %q", out)
	}
	folder := t.TempDir()
	h.must(append(bo, "file", "save", "lake.txt", "-o", folder)...)
	if got, err := os.ReadFile(filepath.Join(folder, "lake.txt")); err != nil || string(got) != "lake" {
		t.Errorf("the folder has %q: %v", got, err)
	}
	if out, errs, code := h.said(append(bo, "search", "swan")...); code != 0 || out != "" || !strings.Contains(errs, "Nothing was found") {
		t.Errorf("a search for nothing says %q, %q", out, errs)
	}

	err := filepath.WalkDir(h.dir, func(name string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == path || name == target {
			return err
		}
		raw, err := os.ReadFile(name)
		if errors.Is(err, os.ErrNotExist) { // a node has deleted it
			return nil
		}
		if bytes.Contains(raw, content[:32]) {
			t.Errorf("the file's content is readable in %s", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}

	h.must(append(ann, "message", "delete", "1")...)
	for _, who := range [][]string{ann, bo} {
		h.eventually("the file is gone", func(out string) bool { return !strings.Contains(out, "duck.bin") && !strings.Contains(out, "lake.txt") }, append(who, "file", "list")...)
	}
	for _, folder := range []string{"ann", "bo"} {
		if left, _ := filepath.Glob(filepath.Join(h.dir, "data", "demes", folder, "files", "*")); len(left) > 0 {
			t.Errorf("%s still has %s", folder, left[0])
		}
	}
}
