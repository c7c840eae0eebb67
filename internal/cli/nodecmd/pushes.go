package nodecmd

import (
	"context"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

var pushAdvice = map[demes.PushOutcome]string{
	demes.PushRefused:     "Check this computer's clock. Then ask those members to turn Notify me off and on.",
	demes.PushUnreachable: "Allow outgoing HTTPS from this computer. DeMes retries for a day.",
}

// checkPushServices reports the last answers of the push services that a server has used.
func checkPushServices(ctx context.Context, node *client.Client) []check {
	v, err := client.Get[demes.NodeView](ctx, node, "/node")
	checks := unchecked("pushes", err)
	for _, service := range v.PushServices {
		one := check{Name: "push", OK: service.Failure == nil, Detail: describePushService(service)}
		if service.Failure != nil {
			one.Advice = pushAdvice[service.Failure.Outcome]
		}
		checks = append(checks, one)
	}
	return checks
}

func describePushService(v demes.PushServiceView) string {
	share := func(n int) string { return fmt.Sprintf("%d of its %d browsers", n, v.Working+v.Failing) }
	if v.Failure == nil {
		return fmt.Sprintf("The push service %s accepted the last notification for %s", v.Service, share(v.Working))
	}
	verb := "refused"
	if v.Failure.Outcome == demes.PushUnreachable {
		verb = "could not be reached with"
	}
	at := v.Failure.At.Local().Format("2 January, 15:04")
	return fmt.Sprintf("The push service %s %s the last notification for %s (%s): %s", v.Service, verb, share(v.Failing), at, v.Failure.Reason)
}
