package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// builtVersion is the version of the module, or the commit that was built.
func builtVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "development"
	}
	if info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" && len(setting.Value) >= 12 {
			return "development-" + setting.Value[:12]
		}
	}
	return "development"
}

// explainVersion adds the likely cause to the error of a call that the running node does not know.
func (t *task) explainVersion(ctx context.Context, err error) error {
	var refusal *demes.Error
	var status client.Status
	if !errors.As(err, &refusal) || !errors.As(err, &status) {
		return err
	}
	if refusal.Code != "not-found" && status != http.StatusMethodNotAllowed && !strings.Contains(refusal.Detail, "unexpected property") {
		return err
	}
	node, unknown := client.Get[demes.NodeView](ctx, t.node, "/node")
	if unknown != nil || node.Version == t.version {
		return err
	}
	return &demes.Error{
		Code: refusal.Code, Title: "The DeMes that is running cannot do this", Cause: err,
		Detail: fmt.Sprintf("It is version %s, and this command is %s. Stop it with demes stop, and start it again.", node.Version, t.version),
	}
}

func versionCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  needs(),
		RunE: func(*cobra.Command, []string) error {
			platform := runtime.GOOS + "/" + runtime.GOARCH
			p.answer(map[string]string{"version": p.version, "go": runtime.Version(), "platform": platform},
				"demes %s (%s, %s)\n", p.version, runtime.Version(), platform)
			return nil
		},
	}
	p.addJSONFlag(command)
	return command
}
