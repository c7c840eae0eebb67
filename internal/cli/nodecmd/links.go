package nodecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/task"
)

// LinkPreviews makes "demes node link-previews".
func LinkPreviews(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "link-previews [on|off]",
		Short: "Let this device fetch the pages of links that you send",
		Long: `Show or choose whether this device may fetch the page of a link that you are about
to send, for its title and picture. The site then sees your IP address. Those who
read the message fetch nothing. In the shell, ask for it with demes send --preview.`,
		ValidArgs: []string{"on", "off"},
		Args:      cmdline.OnOrOff,
	}, func(ctx context.Context, t *task.Task) (err error) {
		var now demes.LinkPreviewSettings
		if len(t.Args) == 0 {
			err = t.Node.Call(ctx, "GET", "/link-previews", nil, &now)
		} else {
			err = t.Node.Call(ctx, "PUT", "/link-previews", demes.LinkPreviewSettings{On: t.Args[0] == "on"}, &now)
		}
		if err == nil {
			t.PrintResult(now, "%s\n", map[bool]string{true: "on", false: "off"}[now.On])
		}
		return err
	})
}
