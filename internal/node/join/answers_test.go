package join

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// TestWhenAJoinEnds plays rounds of answers of two members, Ann and Bo, ten seconds apart.
// Each word is one round: "refuse,silent" means that Ann refuses and Bo does not answer.
func TestWhenAJoinEnds(t *testing.T) {
	verdicts := map[string]verdict{
		"silent": silent, "busy": busy, "refuse": declined, "unready": unready, "admit": admitted,
	}
	members := []demes.DeviceID{{1}, {2}}
	targets := []wire.Target{{Device: members[0][:]}, {Device: members[1][:]}}
	for _, test := range []struct{ name, rounds, want string }{
		{"nobody has ever answered", strings.Repeat("silent,silent ", 4), "unreachable after 4"},
		{"somebody is busy", strings.Repeat("busy,silent ", 30), "goes on"},
		{"all refuse, twice", "refuse,refuse refuse,refuse", "refused after 2"},
		{"all refuse, and then one lets in", "refuse,refuse admit,refuse", "goes on"},
		{"one refuses, who may not know the invite yet", "refuse,silent refuse,silent refuse,silent", "goes on"},
		{"one refuses for more than a minute", strings.Repeat("refuse,silent ", 8), "refused after 8"},
		{"one admits, and all are offline for hours", "admit,silent " + strings.Repeat("silent,silent ", 1000), "goes on"},
		{"one admits, and the other refuses for hours", "admit,silent " + strings.Repeat("silent,refuse ", 1000), "goes on"},
		{"one admits, and refuses later", "admit,silent refuse,silent refuse,silent", "refused after 3"},
	} {
		t.Run(test.name, func(t *testing.T) {
			now := time.Unix(0, 0)
			all, got := newResponseTracker(now), "goes on"
			for i, round := range strings.Fields(test.rounds) {
				now = now.Add(10 * time.Second)
				clear(all.refused)
				var best answer
				for who, word := range strings.Split(round, ",") {
					said := answer{verdict: verdicts[word]}
					all.record(members[who], said)
					if said.verdict > best.verdict {
						best = said
					}
				}
				if refused, unreachable := all.decide(now, best, targets); refused || unreachable {
					got = map[bool]string{true: "refused", false: "unreachable"}[refused] + " after " + string(rune('1'+i))
					break
				}
			}
			if got != test.want {
				t.Errorf("the join %s, want %s", got, test.want)
			}
		})
	}
}

// deaf is a network in which nobody answers.
type deaf struct {
	Network
	err error
}

func (d deaf) Join(context.Context, wire.Target, []byte) ([]byte, demes.DeviceID, error) {
	return nil, demes.DeviceID{}, &demes.Error{Code: demes.CodeUnreachable, Cause: d.err}
}

// TestWhoIsTooBusyToAnswerCanBeReached: the join goes on, and blames no router.
func TestWhoIsTooBusyToAnswerCanBeReached(t *testing.T) {
	for want, err := range map[verdict]error{silent: errors.New("no route"), busy: wire.ErrBusy, outdated: wire.ErrOutdated} {
		j := &join{request: &wire.JoinAsk{}, joins: &Joins{cfg: Config{Revoked: &profile.Revocations{}, Network: deaf{err: err}}}}
		if got := j.attempt(t.Context(), wire.Target{}); got.verdict != want {
			t.Errorf("%v counts as %d, want %d", err, got.verdict, want)
		}
	}
}

// TestARefusalEndsAJoinThoughEveryOtherRoundIsBusy has a member answer one question on each connection.
func TestARefusalEndsAJoinThoughEveryOtherRoundIsBusy(t *testing.T) {
	member, now := demes.DeviceID{1}, time.Unix(0, 0)
	heard, targets := newResponseTracker(now), []wire.Target{{Device: member[:]}}
	for round, said := range []verdict{declined, busy, declined} {
		clear(heard.refused)
		heard.record(member, answer{verdict: said})
		if refused, _ := heard.decide(now, answer{verdict: said}, targets); refused != (round == 2) {
			t.Errorf("round %d: refused is %t", round, refused)
		}
		if _, why := heard.status(answer{verdict: said}); why.Code != demes.CodeRefused {
			t.Errorf("round %d: the user is told %q", round, why.Title)
		}
	}
}

// closing is a node that shuts down while a member sends the welcome.
type closing struct {
	Network
	Chats
}

func (closing) Join(context.Context, wire.Target, []byte) ([]byte, demes.DeviceID, error) {
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WELCOME}), demes.DeviceID{}, nil
}

func (closing) Enter(context.Context, demes.ChatID, demes.DeviceID, *wire.Base, *demes.AccountID, *mls.KeyPackageSecrets, ...*mls.KeyPackageSecrets) error {
	return demes.ShuttingDown()
}

func TestAWelcomeDuringShutdownDoesNotEndTheJoin(t *testing.T) {
	s := &Joins{cfg: Config{Revoked: &profile.Revocations{}, Network: closing{}, Chats: closing{}, Publish: func(demes.LiveEvent) {}, Log: slog.New(slog.DiscardHandler)}}
	j := s.newJoin("1", "Dee")
	j.request = &wire.JoinAsk{}
	if got := j.attempt(t.Context(), wire.Target{}); got.verdict != admitted || j.ended() {
		t.Errorf("the answer counts as %d, and the join is %s", got.verdict, j.state().State)
	}
}
