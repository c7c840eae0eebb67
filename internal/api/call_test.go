package api

import (
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/pion/rtp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/player"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func posting(path string, body map[string]any) ask {
	raw, _ := json.Marshal(body)
	return ask{method: "POST", path: path, body: string(raw)}
}

// offers returns what a real client offers, to send and to receive.
func offers(t *testing.T) (send, receive string) {
	keep := func(in *string) player.Negotiate {
		return func(offer string) (string, error) { *in = offer; return "", errors.ErrUnsupported }
	}
	player.Send(t.Context(), keep(&send))
	player.Receive(t.Context(), keep(&receive), nil, func(*rtp.Packet) {})
	return send, receive
}

// badOffers are made from a good one.
func badOffers(good string) []string {
	head, media, _ := strings.Cut(good, "m=audio")
	_, video, _ := strings.Cut(media, "m=video")
	without := func(attribute string) string {
		return regexp.MustCompile(`a=`+attribute+`.*\n`).ReplaceAllString(good, "")
	}
	return []string{
		"", "garbage", "v=0\r\n", "\x00", good[:len(good)/8], head, head + "m=video" + video, strings.Repeat("a", 65537),
		strings.ReplaceAll(good, "opus/48000/2", "speex/16000"), without("fingerprint"), without("ice-"), without("mid"),
		good + strings.Repeat("m=video"+video, 40),
	}
}

// joined has a node join the call at a path, until the test ends.
func joined(t *testing.T, s *Server, path string) (sender *player.Sender, session string) {
	t.Helper()
	sender, err := player.Send(t.Context(), func(offer string) (string, error) {
		var answer demes.CallAnswer
		want(t, s, 200, posting(path, map[string]any{"offer": offer}), &answer)
		session = answer.Session
		return answer.Answer, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sender.Close)
	return sender, session
}

func callAt(t *testing.T, s *Server, path string) (view demes.CallView) {
	t.Helper()
	want(t, s, 200, ask{path: path}, &view)
	return view
}

func TestBadRequestsStartNoCall(t *testing.T) {
	t.Parallel()
	s, ann := newTestServer(t)
	chat := "chats/" + started(t, s)
	path := chat + "/call"
	send, receive := offers(t)
	for _, offer := range append(badOffers(send), receive) {
		refused(t, s, 400, demes.CodeBadInput, posting(path, map[string]any{"offer": offer}))
	}
	refused(t, s, 400, demes.CodeBadInput, posting(path, map[string]any{"offer": send, "picture": "hologram"}))
	refused(t, s, 409, demes.CodeWrongPhase, posting("chats/"+ann.Lobby("Geese").String()+"/call", map[string]any{"offer": send}))

	inCall := func(path string) []ask {
		return []ask{
			posting(path, map[string]any{"offer": send, "resume": true}), posting(path+"/feeds", map[string]any{"session": "1", "offer": receive}),
			{method: "PATCH", path: path, body: `{"muted":true}`}, {method: "POST", path: path + "/decline"}, {method: "DELETE", path: path},
		}
	}
	for _, a := range inCall(path) {
		refused(t, s, 404, demes.CodeNoCall, a)
	}
	for _, id := range []string{stranger, "x"} {
		path := "chats/" + id + "/call"
		for _, a := range append(inCall(path), ask{path: path}) {
			refused(t, s, 404, demes.CodeUnknownChat, a)
		}
	}

	var list callsOutput
	var page demes.PageView
	want(t, s, 200, ask{path: "calls"}, &list)
	want(t, s, 200, ask{path: chat + "/messages"}, &page)
	if view := callAt(t, s, path); len(list.Calls)+len(view.People)+len(page.Messages) != 0 {
		t.Errorf("afterwards there are the calls %+v and %+v, and the messages %+v", list.Calls, view, page.Messages)
	}
}

func TestAKeeperJoinsNoCall(t *testing.T) {
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, kim := w.Add("Ann"), w.Add("Kim", func(c *node.Config) { c.Keeper = true })
	chat := "chats/" + ann.Found("Ducks").String()
	var invite demes.InviteView
	want(t, serverOf(t, ann), 201, posting(chat+"/invites", map[string]any{"keeper": true}), &invite)
	kim.Enter(invite.Link)
	send, _ := offers(t)
	refused(t, serverOf(t, kim), 403, demes.CodeNotAllowed, posting(chat+"/call", map[string]any{"offer": send}))
}

func TestACallOutlastsBadRequests(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	w := nodetest.ForTest(t)
	ann, bo := w.Add("Ann"), w.Add("Bo")
	path := "chats/" + w.Group("Ducks", ann, bo).String() + "/call"
	_, address := listening(t, ann)
	anns, bos, events := serverOf(t, ann), serverOf(t, bo), follow(t, address, "")
	next(t, events)
	untilEvent := func(fits func(demes.CallView) bool) {
		t.Helper()
		for {
			var call struct{ Detail demes.CallView }
			if event, frame := nextFrame(t, events); event.Type == "call" {
				checkEvent(t, anns, frame)
				if json.Unmarshal(frame, &call) == nil && fits(call.Detail) {
					return
				}
			}
		}
	}

	sender, bosSession := joined(t, bos, path)
	untilEvent(func(v demes.CallView) bool { return v.Ringing })
	send, receive := offers(t)
	feed := func(session, offer string) ask {
		return posting(path+"/feeds", map[string]any{"session": session, "offer": offer})
	}
	refused(t, anns, 404, demes.CodeNoCall, feed(bosSession, receive)) // nobody listens unseen
	_, session := joined(t, anns, path)
	untilEvent(func(v demes.CallView) bool { return v.Session == session && len(v.People) == 2 })

	for _, offer := range badOffers(send) {
		refused(t, anns, 400, demes.CodeBadInput, posting(path, map[string]any{"offer": offer}))
	}
	for _, offer := range append(badOffers(receive), send) {
		refused(t, anns, 400, demes.CodeBadInput, feed(bosSession, offer))
	}
	for _, unknown := range []string{"1", "x", "-1", strings.Repeat("f", 32), session} {
		refused(t, anns, 404, demes.CodeUnknownMember, feed(unknown, receive))
	}
	refused(t, anns, 400, demes.CodeBadInput, feed(strings.Repeat("f", 33), receive))
	refused(t, anns, 400, demes.CodeBadInput, ask{method: "PATCH", path: path, body: `{"picture":"hologram"}`})
	for _, other := range []string{bosSession, "x"} {
		refused(t, anns, 404, demes.CodeNoCall, ask{method: "DELETE", path: path + "?session=" + other})
	}

	var view demes.CallView
	want(t, anns, 200, ask{method: "PATCH", path: path, body: `{"muted":true,"picture":"screen"}`}, &view)
	if view.Session != session || len(view.People) != 2 {
		t.Fatalf("Ann joined as %s, and now sees %+v", session, view)
	}
	want(t, anns, 200, feed(bosSession, receive), nil)
	var list callsOutput
	want(t, anns, 200, ask{path: "calls"}, &list)
	if len(list.Calls) != 1 {
		t.Errorf("the calls are %+v", list.Calls)
	}
	sender.Close()
	untilEvent(func(v demes.CallView) bool { return v.Ended == demes.CallHungUp })
}
