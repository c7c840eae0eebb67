package main

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
)

// waitTimeout is how long a scene waits for anything. The first release takes a minute to give up a council.
const waitTimeout = 3 * time.Minute

// stage is where a scene is played. Whatever goes wrong there ends the scene with a panic of a failure.
type stage struct {
	sample.Sample
	release compat.Release
	binary  string
	flags   []string // that keep a node of this release from the router and the DHT
	dir     string
	nodes   []*node

	authority *exec.Cmd // nil: the scene has no certificate authority
	env       []string  // of the nodes
}

type failure struct{ error }

func check(doing string, err error) {
	if err != nil {
		panic(failure{fmt.Errorf("%s: %w", doing, err)})
	}
}

// play plays a scene, and returns what it has left.
func play(r compat.Release, binary string, scene func(*stage)) (_ *sample.Sample, err error) {
	s := &stage{release: r, binary: binary, Sample: sample.Sample{Chats: map[string]string{}, Sent: map[string][]byte{}}}
	s.env = append(os.Environ(), "DEMES_KEYCHAIN=off")
	if s.dir, err = os.MkdirTemp("", "demes-sample"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(s.dir)
	defer s.stopAuthority()
	defer func() {
		for _, n := range s.nodes {
			n.kill()
		}
		switch fault := recover().(type) {
		case nil:
		case failure:
			err = fault
		default:
			panic(fault)
		}
	}()
	help, err := exec.Command(binary, "run", "--help").Output()
	if bytes.Contains(help, []byte("--loopback")) {
		s.flags = []string{"--loopback"}
	} else if bytes.Contains(help, []byte("--no-dht")) {
		s.flags = []string{"--no-dht", "--public", "127.0.0.1"}
	}
	check("ask for the flags", err)
	scene(s)
	s.Time = time.Now().UTC()
	return &s.Sample, nil
}

// until waits for a condition.
func until(what string, holds func() bool) {
	for end := time.Now().Add(waitTimeout); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			check("wait until "+what, context.DeadlineExceeded)
		}
	}
}

// node is a data folder, and the process that runs on it.
type node struct {
	sample.Profile
	stage    *stage
	dir      string
	command  []string // with the flags of every start
	isKeeper bool
	process  *exec.Cmd // nil: it is not running
	api      *client.Client
}

// add starts a node on a new folder.
func (s *stage) add(name string, flags ...string) *node {
	n := s.newNode(sample.Profile{Name: name})
	n.start(append([]string{"--name", name}, flags...)...)
	return n
}

// addWith starts a node on a new folder, with a command other than the usual one.
func (s *stage) addWith(name string, command ...string) *node {
	n := s.newNode(sample.Profile{Name: name})
	n.command = command
	n.start("--name", name)
	return n
}

func (s *stage) newNode(p sample.Profile) *node {
	n := &node{Profile: p, stage: s, dir: filepath.Join(s.dir, fmt.Sprint(len(s.nodes))), command: []string{"run", "--no-browser", "--faults"}}
	s.nodes = append(s.nodes, n)
	return n
}

func (n *node) start(flags ...string) {
	n.launch(flags...)
	n.await()
}

func (n *node) launch(flags ...string) {
	if n.HasPassphrase {
		flags = append(flags, "--passphrase", "-")
	}
	flags = slices.Concat(n.command, []string{"--data", n.dir, "--port", "0"}, flags, n.stage.flags)
	n.process = exec.Command(n.stage.binary, flags...)
	n.process.Env, n.process.Stdin = n.stage.env, strings.NewReader(sample.Passphrase+"\n")
	check("start "+n.Name, n.process.Start())
}

// await waits until the node answers.
func (n *node) await() {
	until(n.Name+" answers", func() bool {
		var err error
		n.api, err = client.Find(n.dir)
		return err == nil && n.api.Call(context.Background(), "GET", "/node", nil, nil) == nil
	})
}

func (n *node) kill() {
	if n.process != nil {
		_ = n.process.Process.Kill() // it may have ended
		_ = n.process.Wait()
		n.process, n.Killed = nil, true
	}
}

func (n *node) stop() {
	check("stop "+n.Name, n.process.Process.Signal(os.Interrupt))
	check("wait for "+n.Name, n.process.Wait())
	n.process, n.Killed = nil, false
}

// restart starts the node with empty logs, which keeps the sample small. After a stop, the redo log
// has only noise, and the node makes a new one.
func (n *node) restart() {
	if n.process != nil {
		n.stop()
	}
	check("empty the redo log", os.RemoveAll(filepath.Join(n.dir, "demes.redo")))
	n.start()
}

type body = map[string]any

// call makes a call of the API, and returns the fields of its answer.
func (n *node) call(method, path string, in any) (out fields) {
	check(n.Name+": "+method+" "+path, n.api.Call(context.Background(), method, path, in, &out))
	return out
}

// fields are a JSON object. Scenes do not use today's types, which an older release may not fit.
type fields map[string]json.RawMessage

// field decodes a field. A missing one is zero.
func field[T any](of fields, name string) (value T) {
	if raw := of[name]; raw != nil {
		check("read "+name, json.Unmarshal(raw, &value))
	}
	return value
}

// setPassphrase reads the key of the database for the sample, and then protects it with a passphrase.
func (n *node) setPassphrase() {
	n.readKey()
	n.call("PUT", "/lock", body{"new": sample.Passphrase})
	n.HasPassphrase = true
}

func (n *node) readKey() {
	if n.Key != nil {
		return
	}
	key, err := os.ReadFile(filepath.Join(n.dir, "key"))
	check("read the key of "+n.Name, err)
	n.Key, err = hex.DecodeString(strings.TrimSpace(string(key)))
	check("decode the key of "+n.Name, err)
}

// addToSample adds the nodes' profiles to the sample, with what the release shows of each. All nodes must have
// ended.
func (s *stage) addToSample(nodes ...*node) {
	for _, n := range nodes {
		var err error
		n.readKey()
		if !n.Killed {
			n.restart()
			n.stop()
		}
		n.Files, err = sample.ReadFolder(n.dir)
		check("read the folder of "+n.Name, err)
		twin := s.newNode(n.Profile)
		check("copy the folder of "+n.Name, twin.Unpack(twin.dir))
		twin.start()
		time.Sleep(sample.Startup)
		n.Account, err = json.Marshal(twin.call("GET", "/account", nil))
		check("note the account", err)
		chats := twin.call("GET", "/chats", nil)
		n.Chats, n.Messages = chats["chats"], map[string]json.RawMessage{}
		for _, chat := range field[[]fields](chats, "chats") {
			if !n.isKeeper {
				id := field[string](chat, "id")
				n.Messages[id] = twin.call("GET", "/chats/"+id+"/messages?limit=1000", nil)["messages"]
			}
		}
		if s.release.Format > 3 {
			twin.recordPlansAndImports(&n.Profile)
		}
		twin.kill()
		s.Profiles = append(s.Profiles, &n.Profile)
	}
}
