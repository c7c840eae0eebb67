package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// maker makes a command.
type maker = func(*program) *cobra.Command

// everyday are the commands that need no noun.
var everyday = []maker{runCommand, openCommand, newCommand, inviteCommand, joinCommand, sendCommand, tailCommand, searchCommand, chatsCommand, statusCommand}

// others are about the program itself.
var others = []maker{desktopCommand, serveCommand, labCommand, versionCommand}

// verb is a command below a noun. It also works without the noun, unlisted, under the name that its maker gives it.
type verb struct {
	name  string
	make  maker
	words []string // of the page and of other programs, which lead to it in a hint
}

func is(name string, make maker, words ...string) verb { return verb{name, make, words} }

// nouns are all other commands, as the help lists them.
var nouns = []struct {
	make  maker
	verbs []verb
	also  []verb // unlisted here, because the help has them elsewhere
}{
	{noun("message", "Reply to, edit, delete, star or pin a message, or make a poll"), []verb{
		is("thread", threadCommand, "reply"), is("edit", editCommand), is("delete", deleteCommand), is("react", reactCommand),
		is("star", starCommand), is("stars", starsCommand), is("pin", pinMessageCommand, "unpin"), is("pins", pinsCommand),
		is("poll", pollCommand), is("vote", claimCommand), is("close-poll", closePollCommand), is("trace", traceCommand),
	}, []verb{is("send", sendCommand), is("list", tailCommand), is("search", searchCommand)}},
	{noun("file", "List and save the files of a chat"), []verb{
		is("list", filesCommand), is("save", getCommand, "download"), is("gallery", galleryCommand),
	}, []verb{is("verify", verifyCommand)}},
	{appCommand, nil, nil},
	{callCommand, []verb{is("list", callsCommand)}, nil},
	{noun("chat", "Change, mute, archive, export or leave a chat"), []verb{
		is("accept", acceptCommand), is("start", startCommand), is("settings", settingsCommand), is("rename", retitleCommand),
		is("describe", describeCommand), is("picture", chatPictureCommand), is("save-picture", savePictureCommand),
		is("notify", notifyCommand, "mute", "unmute"), is("pin", pinCommand, "unpin"), is("archive", archiveCommand, "unarchive"), is("unread", unreadCommand),
		is("invites", invitesCommand), is("joins", joinsCommand), is("changes", changesCommand), is("export", exportCommand),
		is("handover", handoverCommand), is("continue", continueCommand), is("join-them", joinThemCommand),
		is("clear", clearCommand), is("leave", leaveCommand), is("delete", deleteChatCommand),
	}, []verb{is("new", newCommand), is("list", chatsCommand), is("invite", inviteCommand), is("join", joinCommand)}},
	{noun("member", "List, add, remove, block or verify people"), []verb{
		is("list", membersCommand), is("add", addCommand), is("remove", removeCommand, "kick"), is("role", roleCommand, "admin"),
		is("block", blockCommand), is("unblock", unblockCommand), is("knocks", knocksCommand),
		is("safety", safetyCommand), is("verify", verifyCommand), is("ping", pingCommand),
	}, nil},
	{accountCommand, []verb{
		is("rename", renameCommand), is("picture", pictureCommand), is("privacy", privacyCommand), is("words", wordsCommand),
		is("backup", backupCommand), is("recover", recoverCommand), is("import", importCommand, "restore"),
	}, nil},
	{deviceCommand, []verb{is("list", devicesCommand), is("pair", pairCommand), is("browsers", browsersCommand), is("push", pushCommand)}, nil},
	{noun("node", "Check, set up, lock or stop this node"), []verb{
		is("doctor", doctorCommand), is("storage", storageCommand), is("network", networkCommand), is("power", powerCommand),
		is("notifications", notificationsCommand), is("autostart", autostartCommand),
		is("lock", lockCommand), is("unlock", unlockCommand), is("passphrase", passphraseCommand),
		is("frames", framesCommand), is("dissector", dissectorCommand), is("stop", stopCommand, "quit"),
	}, []verb{is("run", runCommand), is("status", statusCommand)}},
}

// noun returns the maker of a command that only has verbs.
func noun(name, short string) maker {
	return func(*program) *cobra.Command {
		return &cobra.Command{Use: name, Short: short, Args: noCommand, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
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
	unlisted := []*cobra.Command{phoneCommand(p)} // only the Android app runs it
	var all []*cobra.Command
	for _, n := range nouns {
		command := n.make(p)
		for _, v := range n.verbs {
			command.AddCommand(p.below(v, false))
			unlisted = append(unlisted, withHints(v.make(p), command, v.name))
		}
		for _, v := range n.also {
			command.AddCommand(p.below(v, true))
		}
		all = append(all, command)
	}
	group("Everyday:", p.makeAll(everyday)...)
	group("By subject:", all...)
	group("The program:", p.makeAll(others)...)
	for _, command := range unlisted {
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

// withHints lets a command without its noun say which other one its arguments would fit: "demes pin 1"
// is meant for a message, and "demes devices add" for the noun.
func withHints(command, own *cobra.Command, name string) *cobra.Command {
	check := command.Args
	if check == nil {
		return command
	}
	command.Args = func(cmd *cobra.Command, args []string) error {
		err := check(cmd, args)
		if err == nil || len(args) == 0 {
			return err
		}
		for _, n := range cmd.Root().Commands() {
			for _, other := range n.Commands() {
				isVerb := n == own && name == "list" && other.Name() == args[0]
				fits := n != own && !n.Hidden && other.Name() == cmd.Name() && other.ValidateArgs(args) == nil
				if isVerb || fits {
					return usageError{fmt.Errorf("%w; or did you mean: %s", err, other.CommandPath())}
				}
			}
		}
		return err
	}
	return command
}

// suggestions lists the commands below one that a word may mean. If a verb is written like it, or
// stands for it, commands that are only spelled alike are left out.
func suggestions(cmd *cobra.Command, word string) []string {
	var exact, alike []string
	for _, parent := range append([]*cobra.Command{cmd}, cmd.Commands()...) {
		if parent.Hidden {
			continue
		}
		parent.SuggestionsMinimumDistance = 2
		for _, child := range parent.Commands() {
			name := strings.TrimPrefix(child.CommandPath(), cmd.CommandPath()+" ")
			switch {
			case !slices.Contains(parent.SuggestionsFor(word), child.Name()):
			case child.Name() == word || slices.Contains(child.SuggestFor, word):
				exact = append(exact, name)
			case parent == cmd || len(alike) == 0:
				alike = append(alike, name)
			}
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return alike
}

// acceptOff lets --off undo in a command, and in all below it, where that flag has another name.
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
