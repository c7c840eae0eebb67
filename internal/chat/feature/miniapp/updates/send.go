package updates

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

// A mini app can send Burst updates at once, and Rate in a second after that. A bad one
// must not fill the chat in the user's name.
const (
	Burst = 100
	Rate  = 10
)

// Update queues an update from the mini app in message target to all its instances. Each part of a large update is
// charged to the rate limit (Burst).
func (x *Apps) Update(target demes.EventID, update *wire.AppUpdate) error {
	if err := wire.CheckAppUpdate(update); err != nil {
		return demes.ProblemOf(demes.CodeBadInput, "The app's update cannot be sent",
			demes.Wordsf("Its payload must be JSON of at most %d bytes.", wire.MaxAppPayload)).WithCause(err)
	}
	actions := wire.AppActions(update)
	if !x.limiter.AllowN(time.UnixMilli(x.log.Now().Mono), len(actions)) {
		return demes.Problem(demes.CodeTooMany, "This app sends too much at once", "Wait a moment. Nothing of this update was sent.")
	}
	for _, action := range actions {
		if err := x.writer.Submit(feature.Act(target, action)); err != nil {
			return err
		}
	}
	return nil
}
