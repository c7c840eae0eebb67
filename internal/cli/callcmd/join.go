package callcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/feature/calls/player"
)

// reasonTimeout is how long the node has to report why it has closed the connection.
const reasonTimeout = 3 * time.Second

func joinCallCommand(p *task.Program) *cobra.Command {
	var file, folder string
	var stay bool
	command := &cobra.Command{
		Use:   "join",
		Short: "Start or join a call, to play a file or to record",
		Long: `Join the call of a chat, or start one, and show who comes and goes. The device
stays until you press Ctrl-C, the call ends, or the file has been played.
Without --play it is muted. If a page of this device is in the call, this
command takes its place.

--play takes Ogg Opus. In a chat of two, a file begins when the other person
answers. A pipe is played from the start, because it may be a microphone.
Packets are sent as they are: without -vbr off, their sizes can give words away
to whoever sees the traffic.

--record writes one Ogg Opus file for each other device, and overwrites none.
All begin when this device joined, so they can be mixed. The others are not
told that you record: tell them.

The exit code is 1 if the person you call declines or does not answer. With
--json, each line is the call after a change, or names a recording.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return console.Usagef("name a file with --play, and a chat with --chat; see: demes call join --help")
			}
			return nil
		},
		Example: `  ` + toOpus("song.mp3", "song.opus") + `
  demes call join --play song.opus
  demes call join --record meeting
  ` + toOpus("default", "-page_duration 20000 -f ogg -", "-f pulse") + ` | demes call join --play -`,
	}
	command.Flags().StringVar(&file, "play", "", "play this Ogg Opus `FILE`; - is standard input")
	command.Flags().StringVar(&folder, "record", "", "record the others into this `FOLDER`")
	command.Flags().BoolVar(&stay, "stay", false, "stay in the call when the file has been played")
	return callChatCommand(p, command, rings, func(ctx context.Context, t *task.Task) (err error) {
		a := &attendance{Task: t, stay: stay}
		if file != "" {
			if a.sound, err = openSound(ctx, t.Console, file); err != nil {
				return err
			}
			defer a.sound.close()
		}
		if folder != "" {
			if a.recordings, err = newRecordings(t, folder); err != nil {
				return err
			}
		}
		return a.attend(ctx)
	})
}

// attendance is this device's time in a call.
type attendance struct {
	*task.Task
	sound      *soundFile  // nil: nothing is played, or it has begun
	recordings *recordings // nil: nothing is recorded
	stay       bool

	sender  *player.Sender
	session string
	view    demes.CallView // the newest
}

// attend joins, and returns when the device has left. It follows the events from before it
// joins, so that it misses none.
func (a *attendance) attend(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	news := followCall(ctx, a.Task)
	select {
	case first := <-news:
		err = first.err
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.leave(ctx)) }()
	if a.sender, err = player.Send(ctx, func(offer string) (string, error) {
		joining := demes.CallOffer{Offer: offer, CallChange: demes.CallChange{Muted: new(a.sound == nil)}}
		joined, err := client.Post[demes.CallAnswer](ctx, a.Node, a.InChat("call"), joining)
		a.session = joined.Session
		return joined.Answer, err
	}); err != nil {
		return err
	}
	a.PrintResult(nil, "You are in the call of %s. Ctrl-C leaves it.\n", console.InQuotes(a.Chat.Title))
	if err = a.remain(ctx, news); ctx.Err() != nil {
		a.PrintResult(nil, "You have left the call.\n")
		return nil
	}
	return err
}

// leave takes the device out of the call, and completes the recordings.
func (a *attendance) leave(ctx context.Context) error {
	if a.session != "" { // if this fails, the end of the connection does the same
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reasonTimeout)
		defer cancel()
		_ = a.Node.Call(ctx, http.MethodDelete, a.InChat("call")+"?session="+url.QueryEscape(a.session), nil, nil)
	}
	if a.sender != nil {
		a.sender.Close()
	}
	return a.recordings.close()
}

// callUpdate is a view of the call, or the error that ended the stream of views.
type callUpdate struct {
	view demes.CallView
	err  error
}

// followCall delivers the chat's call when the stream of events has begun, and after each change.
func followCall(ctx context.Context, t *task.Task) <-chan callUpdate {
	news := make(chan callUpdate)
	go func() {
		for event, err := range t.Node.Live(ctx) {
			var view demes.CallView
			switch {
			case err != nil:
			case event.Type == "hello", event.Type == "reset":
				view, err = readCall(ctx, t)
			case event.Type == "call" && event.Chat == t.Chat.ID:
				err = json.Unmarshal(event.Detail, &view)
			default:
				continue
			}
			select {
			case news <- callUpdate{view, err}:
			case <-ctx.Done():
			}
		}
	}()
	return news
}

// remain plays, records and reports until there is a reason to leave.
func (a *attendance) remain(ctx context.Context, updates <-chan callUpdate) error {
	var latest callUpdate
	latest.view, latest.err = readCall(ctx, a.Task)
	played, closed := make(chan error, 1), a.sender.Done()
	var unexplained <-chan time.Time
	for {
		if latest.err != nil {
			return latest.err
		}
		a.applyView(ctx, latest.view)
		if a.view.Session != a.session {
			return a.reportRemoval()
		}
		if sound := a.sound; sound != nil && (sound.live || !a.view.Waiting) {
			a.sound = nil
			go func() { played <- sound.play(ctx, a.sender) }()
		}
		select {
		case latest = <-updates:
		case err := <-played:
			if errors.Is(err, player.ErrClosed) {
				continue // the reason follows
			} else if err != nil {
				return err
			}
			a.PrintResult(nil, "The sound has been played.\n")
			if !a.stay {
				return nil
			}
			_, _ = setMuted(ctx, a.Task, true) // it only tells the others that nothing more comes
		case err := <-a.recordings.failed():
			return err
		case <-closed:
			closed, unexplained = nil, time.After(reasonTimeout)
		case <-unexplained:
			return errCutOff()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// applyView stores a view of the call, unless a newer one is stored, and acts on what has changed.
func (a *attendance) applyView(ctx context.Context, view demes.CallView) {
	before := a.view
	if before.Session != "" && view.Serial <= before.Serial {
		return
	}
	a.view = view
	a.PrintResult(view, "")
	if view.Session != a.session {
		return
	}
	for _, line := range callChanges(before, view) {
		a.PrintResult(nil, "%s\n", console.Plain(line))
	}
	a.recordings.follow(ctx, choose.Only(view.People, func(p demes.CallerView) bool { return p.Session != a.session && !p.Browser }))
}

// callChanges says what differs between two views of a call that this device is in.
func callChanges(before, after demes.CallView) (lines []string) {
	onlyIn := func(a, b demes.CallView) []demes.CallerView {
		return choose.Only(a.People, func(p demes.CallerView) bool {
			return p.Session != after.Session && !slices.ContainsFunc(b.People, func(q demes.CallerView) bool { return q.Device == p.Device })
		})
	}
	if after.Waiting && !before.Waiting {
		lines = append(lines, "It rings.")
	}
	for _, p := range onlyIn(before, after) {
		lines = append(lines, p.Name+" has left.")
	}
	for _, p := range onlyIn(after, before) {
		if before.Session == "" {
			lines = append(lines, p.Name+" is here.")
		} else {
			lines = append(lines, p.Name+" has joined.")
		}
		if p.Browser {
			lines = append(lines, p.Name+" uses a browser, so you do not hear each other. To change that, join in the page.")
		}
	}
	return lines
}

func errCutOff() error {
	return demes.Problem(demes.CodeNoCall, "The call was cut off", "The node was locked or stopped, or has not answered for a while. See demes status, then join again.")
}

// reportRemoval prints why the node has removed the device from the call. It returns an error if the call was
// never established.
func (a *attendance) reportRemoval() error {
	why := "This device has left the call"
	if a.view.CutOff {
		a.PrintResult(nil, "The call has ended, because the connection to the others was lost.\n")
		return nil
	}
	switch a.view.Ended {
	case demes.CallNoAnswer:
		if who := wording.Unreachable(a.Chat); a.view.Unreachable && who != "" {
			return demes.Problem(demes.CodeUnreachable, "The call has not rung. "+console.Plain(who), wording.ConnectionAdvice)
		}
		if a.view.Unreachable {
			return errors.New("there was no answer: the other person cannot be reached")
		}
		return errors.New("there was no answer")
	case demes.CallDeclined:
		return errors.New("the call was declined")
	case demes.CallOut:
		return fmt.Errorf("the call has ended: this device is no longer in %s, or you have blocked the others", console.InQuotes(a.Chat.Title))
	case demes.CallHungUp:
		why = "The other person has hung up"
	case demes.CallAlone:
		why = "The call has ended, because nobody else was in it for a long time"
	case "":
		if a.view.Session == "" {
			return errCutOff()
		}
		why = "A page or another command has taken this device's place in the call"
	}
	a.PrintResult(nil, "%s.\n", why)
	return nil
}
