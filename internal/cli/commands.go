package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/demes-chat/demes/internal/cli/accountcmd"
	"github.com/demes-chat/demes/internal/cli/callcmd"
	"github.com/demes-chat/demes/internal/cli/chatcmd"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/devicecmd"
	"github.com/demes-chat/demes/internal/cli/exportcmd"
	"github.com/demes-chat/demes/internal/cli/filecmd"
	"github.com/demes-chat/demes/internal/cli/importcmd"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/labcmd"
	"github.com/demes-chat/demes/internal/cli/membercmd"
	"github.com/demes-chat/demes/internal/cli/messagecmd"
	"github.com/demes-chat/demes/internal/cli/nodecmd"
	"github.com/demes-chat/demes/internal/cli/task"
)

// maker makes a command.
type maker = func(*program) *cobra.Command

// limited is the maker of a command of another package, which sees only a part of the program.
func limited(make func(*task.Program) *cobra.Command) maker {
	return func(p *program) *cobra.Command { return make(&p.Program) }
}

// everyday are the commands that need no noun.
var everyday = []maker{
	runCommand, openCommand, limited(chatcmd.New), limited(invitecmd.Invite), limited(invitecmd.Join),
	limited(messagecmd.Send), limited(messagecmd.Tail), limited(messagecmd.Search), limited(chatcmd.List), limited(nodecmd.Status),
}

// others are about the program itself.
var others = []maker{desktopCommand, serveCommand, func(p *program) *cobra.Command { return labcmd.Lab(&p.Program, p.browse) }, versionCommand}

// unlisted are not in the help. Only the Android app runs "demes phone". Every saved page says "run: demes verify FILE",
// and that sentence is a part of what is verified.
var unlisted = []maker{phoneCommand, limited(exportcmd.Verify)}

// verb is a command below a noun.
type verb struct {
	name  string
	make  maker
	words []string // synonyms from the UI and from other programs, for which a hint suggests this verb
}

func is(name string, make func(*task.Program) *cobra.Command, words ...string) verb {
	return verb{name: name, make: limited(make), words: words}
}

// nouns are all other commands, as the help lists them.
var nouns = []struct {
	make  maker
	verbs []verb
	also  []verb // unlisted here, because the help has them elsewhere
}{
	{noun("message", "Reply to, edit, delete, star or pin a message, or make a poll"), []verb{
		is("thread", messagecmd.Thread, "reply"), is("edit", messagecmd.Edit), is("delete", messagecmd.Delete), is("react", messagecmd.React),
		is("star", messagecmd.Star), is("stars", messagecmd.Stars, "starred"), is("pin", messagecmd.Pin), is("pins", messagecmd.Pins),
		is("poll", messagecmd.Poll), is("vote", messagecmd.Vote, "claim"), is("close-poll", messagecmd.ClosePoll), is("trace", messagecmd.Trace),
		is("receipts", messagecmd.Receipts), is("scheduled", messagecmd.Scheduled, "later", "schedule"),
	}, []verb{is("send", messagecmd.Send), is("list", messagecmd.Tail), is("search", messagecmd.Search)}},
	{noun("file", "List, save and drop the files of a chat"), []verb{
		is("list", filecmd.List), is("save", filecmd.Save, "download", "get"), is("gallery", filecmd.Gallery), is("drop", filecmd.Drop),
	}, []verb{is("verify", exportcmd.Verify)}},
	{limited(messagecmd.App), nil, nil},
	{limited(callcmd.Call), []verb{is("list", callcmd.List)}, nil},
	{noun("chat", "Change, mute, archive, export or leave a chat"), []verb{
		is("accept", chatcmd.Accept), is("start", chatcmd.Start), is("settings", chatcmd.Settings), is("mailbox", chatcmd.Mailbox, "relays"), is("server", chatcmd.Server), is("rename", chatcmd.Rename, "retitle"),
		is("describe", chatcmd.Describe), is("picture", filecmd.ChatPicture), is("save-picture", filecmd.SavePicture),
		is("notify", chatcmd.Notify, "mute", "unmute"), is("pin", chatcmd.Pin), is("archive", chatcmd.Archive), is("unread", chatcmd.Unread), is("folder", chatcmd.Folder, "folders"),
		is("invites", invitecmd.Invites), is("joins", invitecmd.Joins), is("changes", chatcmd.Changes),
		is("export", exportcmd.Export), is("verify", exportcmd.Verify), is("import", importcmd.Import), is("imports", importcmd.Imports),
		is("handover", chatcmd.Handover), is("continue", chatcmd.Continue), is("join-them", chatcmd.JoinThem), is("anew", chatcmd.Anew),
		is("clear", chatcmd.Clear), is("leave", chatcmd.Leave), is("delete", chatcmd.Delete),
	}, []verb{is("new", chatcmd.New), is("list", chatcmd.List), is("invite", invitecmd.Invite), is("join", invitecmd.Join), is("pins", messagecmd.Pins)}},
	{noun("member", "List, add, remove, block or verify people"), []verb{
		is("list", membercmd.List), is("add", membercmd.Add), is("remove", membercmd.Remove, "kick"), is("role", membercmd.Role, "admin"),
		is("block", membercmd.Block), is("unblock", membercmd.Unblock), is("knocks", membercmd.Knocks),
		is("safety", membercmd.Safety), is("verify", membercmd.Verify), is("ping", membercmd.Ping),
	}, nil},
	{limited(accountcmd.Account), []verb{
		is("rename", accountcmd.Rename), is("picture", filecmd.OwnPicture), is("privacy", accountcmd.Privacy), is("words", accountcmd.Words),
		is("backup", accountcmd.Backup), is("server-file", accountcmd.ServerFile), is("recover", accountcmd.Recover),
		is("export", exportcmd.ExportAccount), is("import", accountcmd.Import, "restore"),
	}, nil},
	{limited(devicecmd.Device), []verb{is("list", devicecmd.List), is("pair", devicecmd.Pair), is("browsers", devicecmd.Browsers), is("push", devicecmd.Push)}, nil},
	{noun("node", "Check, set up, lock or stop this node"), []verb{
		is("doctor", nodecmd.Doctor), is("setup-link", nodecmd.SetupLink), is("home-chat", nodecmd.HomeChat), is("drop-chat", nodecmd.DropChat),
		is("renew-certificate", nodecmd.RenewCertificate), is("storage", nodecmd.Storage), is("make-room", filecmd.MakeRoom),
		is("network", nodecmd.Network), is("power", nodecmd.Power), is("link-previews", nodecmd.LinkPreviews),
		is("notifications", nodecmd.Notifications), {name: "autostart", make: autostartCommand},
		is("lock", nodecmd.Lock), is("unlock", nodecmd.Unlock), is("passphrase", nodecmd.Passphrase),
		is("frames", nodecmd.Frames), is("dissector", nodecmd.Dissector), is("stop", nodecmd.Stop, "quit"),
	}, []verb{{name: "run", make: runCommand}, is("status", nodecmd.Status)}},
}

// noun returns the maker of a command that only has verbs.
func noun(name, short string) maker {
	return func(*program) *cobra.Command {
		return &cobra.Command{Use: name, Short: short, Args: cmdline.NoCommand, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	}
}

// addCommands puts all commands below the root.
func (p *program) addCommands(root *cobra.Command) {
	group := func(title string, all ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		root.SetHelpCommandGroupID(title) // in the end: the last one
		for _, command := range all {
			command.GroupID = title
			root.AddCommand(command)
		}
	}
	var all []*cobra.Command
	for _, n := range nouns {
		command := n.make(p)
		for _, v := range n.verbs {
			command.AddCommand(p.below(v, false))
		}
		for _, v := range n.also {
			command.AddCommand(p.below(v, true))
		}
		all = append(all, command)
	}
	group("Everyday:", p.makeAll(everyday)...)
	group("By subject:", all...)
	group("The program:", p.makeAll(others)...)
	for _, command := range p.makeAll(unlisted) {
		command.Hidden = true
		root.AddCommand(command)
	}
	acceptOff(root)
}

func (p *program) makeAll(makers []maker) (all []*cobra.Command) {
	for _, make := range makers {
		all = append(all, make(p))
	}
	return all
}

// below makes a command under its name as a verb.
func (p *program) below(v verb, hidden bool) *cobra.Command {
	command := v.make(p)
	command.Use = v.name + strings.TrimPrefix(command.Use, command.Name())
	command.SuggestFor, command.Hidden = v.words, hidden
	return command
}

// acceptOff makes --off an alias of the flag that undoes a command, in this command and all below it.
func acceptOff(command *cobra.Command) {
	for _, name := range []string{"back", "undo", "remove"} {
		if flag := command.Flags().Lookup(name); flag != nil {
			flag.Usage += " (also: --off)"
			command.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, typed string) pflag.NormalizedName {
				if typed == "off" {
					typed = name
				}
				return pflag.NormalizedName(typed)
			})
		}
	}
	for _, below := range command.Commands() {
		acceptOff(below)
	}
}
