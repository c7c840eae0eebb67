package surface

import (
	"slices"
	"strings"
)

// deliberate is a change that takes something away from programs.
type deliberate struct {
	file string // the description that it breaks
	step string // words of its upgrade step, under "Before you update" in CHANGELOG.md
	// names are what is gone or has changed, as the reports begin. A name covers its parts: a command
	// covers its flags and verbs, and a route its parameters.
	names []string
}

// known are the deliberate breaks since the last release. The next release empties the list.
var known = []deliberate{
	{CommandsFile, "Commands need their noun", commands(`
		accept add archive autostart backup block browsers calls changes chat-picture claim clear close-poll continue delete delete-chat
		describe devices dissector doctor edit export files folder frames gallery get handover import import-chat imports invites
		join-them joins knocks leave link-previews lock mailbox members network notifications notify pair passphrase picture pin
		pin-message ping pins poll power privacy push react receipts recover remove rename renew-certificate retitle role safety
		save-picture scheduled server server-file settings setup-link star stars start stop storage thread trace unblock unlock unread
		words`)},
	{CommandsFile, "has no flag `--account`", []string{"demes chat export --account"}},
	{CommandsFile, "checks only members", []string{
		"demes verify --chat", "demes verify -c", "demes verify --undo",
		"demes file verify --chat", "demes file verify -c", "demes file verify --undo",
	}},
	{CommandsFile, "--wake-browsers", []string{"demes node network --wake-browsers"}},
	{RoutesFile, "`wake_browsers`, `wake_asked`", []string{
		"answer NetworkSettings.wake_browsers", "request NetworkInputBody.wake_browsers", "answer NetworkSettings.wake_asked", "answer Chat.woken: value members",
	}},
	{GoFile, "`WakeBrowsers`, `WakeAsked`, `WokenByMembers`", []string{
		"demes.NetworkSettings.WakeBrowsers", "demes.NetworkChange.WakeBrowsers", "demes.NetworkSettings.WakeAsked", "demes.WokenByMembers",
	}},
	{RoutesFile, "The API has lost its deprecated fields", []string{"answer Chat.final", "answer Member.elector", "answer Keys.waits_for", "answer Keys.state: value waiting"}},
	{GoFile, "The Go packages have lost their deprecated names", []string{
		"demes.ChatView.Final", "demes.MemberView.Elector", "demes.KeysView.Waits", "demes.KeysWaiting", "demes.Head.Generation", "(*mls.Group).Propose",
	}},
	{RoutesFile, "`ignores_admins_post`", []string{"answer Member.ignores_admins_post", "answer Member.history_needs_update", "answer Member.calls_need_update"}},
	{GoFile, "`IgnoresAdminsPost`", []string{"demes.MemberView.IgnoresAdminsPost", "demes.MemberView.HistoryNeedsUpdate", "demes.MemberView.CallsNeedUpdate"}},
	{RoutesFile, "only for its six digits", []string{"POST /account/devices/confirm request"}},
	{GoFile, "`NewFile.RemovePlace`", []string{"demes.NewFile.RemovePlace"}},
	{RoutesFile, "unless it gets `remove_place=false`", []string{"POST /chats/{chat}/files query remove_place", "POST /uploads query remove_place"}},
	{RoutesFile, "no longer lists `application/json`", []string{"GET /chats/{chat}/export 200 application/json"}},
	{CommandsFile, "Links have no history of their own", []string{
		"demes invite --history", "demes invite --without-past", "demes chat invite --history", "demes chat invite --without-past",
		"demes member add --history",
	}},
	{RoutesFile, "`next_sees_all`", []string{
		"answer Chat.next_sees_all", "answer OpenInvite.past", "answer Settings.without_past",
		"request InviteInputBody.history", "request InviteInputBody.without_past", "request PeopleInputBody.history",
	}},
	{GoFile, "`mls.MaxCover`", []string{"mls.MaxCover"}},
	{GoFile, "`NextSeesAll`", []string{"demes.ChatView.NextSeesAll", "demes.SettingsView.WithoutPast", "demes.OpenInviteView.Past"}},
}

// commands returns the full names of top-level commands.
func commands(words string) (names []string) {
	for word := range strings.FieldsSeq(words) {
		names = append(names, "demes "+word)
	}
	return names
}

// Unexplained returns the breaks of a file that are not known, and the known names that nothing breaks.
func Unexplained(file string, breaks []string) []string { return unexplained(known, file, breaks) }

func unexplained(changes []deliberate, file string, breaks []string) []string {
	problems := slices.Clone(breaks)
	for _, change := range changes {
		if change.file != file {
			continue
		}
		for _, name := range change.names {
			covers := func(report string) bool {
				return strings.HasPrefix(report, name+":") || strings.HasPrefix(report, name+" ")
			}
			problems = slices.DeleteFunc(problems, covers)
			if !slices.ContainsFunc(breaks, covers) {
				problems = append(problems, "listed in known.go, but not broken: "+name)
			}
		}
	}
	return problems
}
