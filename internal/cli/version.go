package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/project"
)

// commit is set by the command release, which also sets the version in package main.
var commit = ""

// devVersion is the version of a build whose commit is unknown, as after go run.
const devVersion = project.NextVersion + "-dev"

// builtVersion is the version of a program that is no release.
func builtVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return devVersion
	}
	return versionOf(info)
}

// versionOf returns the version of a tagged build. For any other it returns the coming version with the commit's time
// and hash, so that builds sort by age and before that release. "+dirty" marks a changed clone.
func versionOf(info *debug.BuildInfo) string {
	stamped := info.Main.Version
	if !semver.IsValid(stamped) || info.Main.Replace != nil {
		return devVersion + cloneSuffix(info.Settings)
	}
	commitTime, err := module.PseudoVersionTime(stamped)
	if err != nil { // a tag
		return strings.TrimPrefix(stamped, "v")
	}
	revision, _ := module.PseudoVersionRev(stamped)
	return fmt.Sprintf("%s.%s-%s%s", devVersion, commitTime.Format(module.PseudoVersionTimestampFormat), revision, semver.Build(stamped))
}

// cloneSuffix names the commit of a build that has no module version, as in a workspace.
func cloneSuffix(settings []debug.BuildSetting) string {
	revision, changed := "", ""
	for _, setting := range settings {
		switch {
		case setting.Key == "vcs.revision":
			revision = fmt.Sprintf("+%.12s", setting.Value)
		case setting.Key == "vcs.modified" && setting.Value == "true":
			changed = ".dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + changed
}

func versionCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cmdline.Needs(),
		RunE: func(*cobra.Command, []string) error {
			p.printVersion()
			return nil
		},
	}
	p.AddJSONFlag(command)
	return command
}

func (p *program) printVersion() {
	platform := runtime.GOOS + "/" + runtime.GOARCH
	facts := map[string]string{"version": p.Version, "go": runtime.Version(), "platform": platform}
	from := ""
	if commit != "" {
		facts["commit"], from = commit, fmt.Sprintf(", commit %.12s", commit)
	}
	p.PrintResult(facts, "demes %s (%s, %s%s)\n", p.Version, runtime.Version(), platform, from)
}
