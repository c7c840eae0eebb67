package nodecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const certificatePath = "/network/server/certificate"

// RenewCertificate makes "demes node renew-certificate".
func RenewCertificate(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "renew-certificate",
		Short: "On a server: order a certificate now",
		Long: `Order a certificate now, on a computer that runs demes serve --web NAME, and
wait for the result. That usually takes seconds, and at most five minutes.

A server renews its certificate by itself. After failed orders it pauses for up
to a day: run this when you have corrected the cause.

Do not repeat it in a loop. Let's Encrypt allows a name five failures in an
hour, and five certificates in a week.`,
	}, renewCertificate)
}

func renewCertificate(ctx context.Context, t *task.Task) error {
	view, err := client.Post[demes.CertificateView](ctx, t.Node, certificatePath+"/renew", nil)
	for err == nil && view.Ordering {
		timing.Sleep(ctx, task.PollInterval)
		view, err = client.Get[demes.CertificateView](ctx, t.Node, certificatePath)
	}
	if err != nil {
		return err
	}
	if view.Failure != "" || view.ValidUntil == nil {
		return failedOrder(view)
	}
	t.PrintResult(view, "%s has a new certificate, valid until %s.\n", console.Plain(view.Name), view.ValidUntil.UTC().Format("2 January 2006"))
	return nil
}

func failedOrder(view demes.CertificateView) error {
	var detail string
	if view.ValidUntil != nil {
		detail = "The server keeps the one that ends on " + view.ValidUntil.UTC().Format("2 January 2006") + ". "
	}
	if view.NextOrder != nil {
		detail += "It tries again on " + view.NextOrder.UTC().Format("2 January at 15:04 MST") + ". "
	}
	return demes.Problem(demes.CodeRefused, "The order of a certificate has failed: "+view.Failure, detail+"To look for the cause: demes node doctor")
}
