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

// commit is set by the command release, which also sets the version in package main.
var commit = ""

// builtVersion is the version of a program that is no release.
func builtVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "development"
	}
	return versionOf(info)
}

// versionOf returns the module's version, written as a release writes it. Go takes it from the tag or
// the commit, and adds "+dirty" for a changed clone. It has none after go run or without git.
func versionOf(info *debug.BuildInfo) string {
	if version, ok := strings.CutPrefix(info.Main.Version, "v"); ok && info.Main.Replace == nil {
		return version
	}
	version, changed := "development", ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			version += fmt.Sprintf("-%.12s", setting.Value)
		case setting.Key == "vcs.modified" && setting.Value == "true":
			changed = "+dirty"
		}
	}
	return version + changed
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
		Detail: fmt.Sprintf("It is version %s, and this command is %s. Stop it with demes node stop, and start it again.", node.Version, t.version),
	}
}

func versionCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  needs(),
		RunE: func(*cobra.Command, []string) error {
			p.printVersion()
			return nil
		},
	}
	p.addJSONFlag(command)
	return command
}

func (p *program) printVersion() {
	platform := runtime.GOOS + "/" + runtime.GOARCH
	facts := map[string]string{"version": p.version, "go": runtime.Version(), "platform": platform}
	from := ""
	if commit != "" {
		facts["commit"], from = commit, fmt.Sprintf(", commit %.12s", commit)
	}
	p.answer(facts, "demes %s (%s, %s%s)\n", p.version, runtime.Version(), platform, from)
}
