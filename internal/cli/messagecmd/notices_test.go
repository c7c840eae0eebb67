package messagecmd

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

func TestTailFollowsTheLineOfACall(t *testing.T) {
	line := func(age time.Duration, mine bool, call demes.CallLineView) client.Event {
		m := demes.MessageView{ID: "line", Text: "Call", Author: demes.Peer{Name: "Bo"}, SentAt: time.Now().Add(-age), Mine: mine, Call: &call}
		return client.Event{LiveEvent: demes.LiveEvent{Type: "message", Message: &m}}
	}
	call := func(view demes.CallView) client.Event {
		detail, _ := json.Marshal(view)
		return client.Event{LiveEvent: demes.LiveEvent{Type: "call"}, Detail: detail}
	}
	begins, ends := call(demes.CallView{Message: "line", People: []demes.CallerView{{Peer: demes.Peer{Name: "Bo"}}}}), call(demes.CallView{})
	var unanswered demes.CallLineView
	for want, events := range map[string][]client.Event{
		"Call (going on)|Missed call": {line(0, false, unanswered), begins, ends},
		"Call (going on)|No answer":   {begins, line(0, true, unanswered), ends},
		"Call (going on)|Declined":    {begins, line(0, true, unanswered), line(0, true, demes.CallLineView{Declined: true}), ends},
		"Call (going on)|Call (1:07)": {begins, line(0, true, demes.CallLineView{Answered: true}), ends, line(0, true, demes.CallLineView{Answered: true, LengthMs: 67_000})},
		"Missed call (0:05)":          {line(time.Hour, false, demes.CallLineView{Answered: true, LengthMs: 5000})},
		"Call (0:05)":                 {line(time.Hour, false, demes.CallLineView{Answered: true, Joined: true, LengthMs: 5000})},
		"Called at the same time":     {line(0, false, demes.CallLineView{Ended: true, Merged: true})},
		"Missed call":                 {begins, ends, line(0, false, unanswered)},
		"Missed call|Call (going on)": {line(time.Hour, false, unanswered), begins},
	} {
		var out strings.Builder
		follower := tail{Task: &task.Task{Console: &console.Console{Stdout: &out}}, shown: map[string]string{}}
		for _, event := range events {
			if err := follower.show(t.Context(), event); err != nil {
				t.Fatal(err)
			}
		}
		if got := regexp.MustCompile(`\n.*Bo: `).ReplaceAllString("\n"+out.String(), "|"); got != "|"+want+"\n" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A member with another program may have any name.
func TestAChangeIsPrintedWithoutEscapes(t *testing.T) {
	var out strings.Builder
	follower := tail{Task: &task.Task{Console: &console.Console{Stdout: &out}}, shown: map[string]string{}}
	follower.between.waiting = []demes.ChangeView{{Kind: demes.ChangeJoined, At: time.Now(), Member: &demes.ChangePerson{Name: "Di\x1b[2J"}}}
	follower.printChanges(nil)
	if text := out.String(); !strings.Contains(text, "Di\ufffd[2J") {
		t.Errorf("tail prints %q", text)
	}
}
