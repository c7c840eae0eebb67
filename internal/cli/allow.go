package cli

import (
	"regexp"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

// browserRequest matches what the sign-in page shows: its port, and the digest of a code that only that tab knows.
var browserRequest = regexp.MustCompile(`^(\d{1,5})-([0-9a-f]{20})$`)

// allowBrowser signs in the browser whose page shows a request.
func (p *program) allowBrowser(cmd *cobra.Command, request string) error {
	parts := browserRequest.FindStringSubmatch(request)
	if parts == nil {
		return console.Usagef("--allow takes the code that the sign-in page shows; copy the whole command from there")
	}
	port, digest := parts[1], parts[2]
	node := p.nodeAtPort(cmd, port)
	if node == nil {
		return demes.Problem(demes.CodeUnreachable, "No node of yours was found at http://localhost:"+port,
			"If you started it with --data or --in-memory, add the same --data or --profile.")
	}
	err := node.Call(cmd.Context(), "POST", "/session/allowed", map[string]string{"digest": digest}, nil)
	if err == nil {
		p.Printf("Go back to your browser: %s opens now.\n", localPage(node.Port))
	}
	return err
}

// nodeAtPort returns the user's running node whose page has a port, or nil. It tries all profiles unless the
// command line names one.
func (p *program) nodeAtPort(cmd *cobra.Command, port string) *client.Client {
	hasPort := func(node *client.Client) bool {
		return strconv.Itoa(node.Port) == port && task.Responds(cmd.Context(), node)
	}
	if node, err := p.NodeOrService(cmd); err == nil && hasPort(node) {
		return node
	}
	if task.NamesNode(cmd) {
		return nil
	}
	for _, name := range client.ProfileNames(p.Env) {
		profile := task.Profile{Name: name, Env: p.Env, HTTP: p.HTTP}
		if node, err := profile.Node(); err == nil && hasPort(node) {
			return node
		}
	}
	return nil
}
