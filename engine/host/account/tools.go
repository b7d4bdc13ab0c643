package account

import (
	"context"
	"io"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/words"
)

// toolTimeout limits a tool. Each one waits up to fifteen seconds for the lock of the account files, and usermod goes
// through a whole home folder when the user gets another uid.
const toolTimeout = 10 * time.Minute

// Tools changes accounts with groupadd(8), useradd(8) and the related tools. They take care of the locks, the shadow
// files and the caches.
type Tools struct {
	// Lookup finds existing groups: useradd creates a group for a new user only if there is none of that name.
	Lookup *Accounts
}

// AddGroup creates a group.
func (t Tools) AddGroup(ctx context.Context, g host.GroupSpec) error {
	args := []string{}
	if g.System {
		args = append(args, "-r")
	}
	if g.GID != nil {
		args = append(args, "-g", number(*g.GID))
	}
	return run(ctx, "groupadd", args, g.Name)
}

// ChangeGroup changes the id of a group.
func (t Tools) ChangeGroup(ctx context.Context, name string, gid uint32) error {
	return run(ctx, "groupmod", []string{"-g", number(gid)}, name)
}

// RemoveGroup removes a group.
func (t Tools) RemoveGroup(ctx context.Context, name string) error {
	return run(ctx, "groupdel", nil, name)
}

// AddUser creates a user without a password and without a home folder. If no primary group is declared, it is the
// group with the user's name, which is created if it is missing.
func (t Tools) AddUser(ctx context.Context, u host.UserSpec) error {
	args := []string{"-M", "-p", "*"} // the default, "!", is a lock, for which sshd without PAM refuses keys too
	if u.System {
		args = append(args, "-r")
	}
	if u.Group == "" {
		_, exists, err := t.Lookup.Group(u.Name)
		switch {
		case err != nil:
			return err
		case exists:
			u.Group = u.Name
		default:
			args = append(args, "-U")
		}
	}
	if err := run(ctx, "useradd", append(args, userArgs(u)...), u.Name); err != nil {
		return err
	}
	return t.setPassword(ctx, u)
}

// ChangeUser changes the fields that the spec sets.
func (t Tools) ChangeUser(ctx context.Context, u host.UserSpec) error {
	if args := userArgs(u); len(args) > 0 {
		if err := run(ctx, "usermod", args, u.Name); err != nil {
			return err
		}
	}
	return t.setPassword(ctx, u)
}

// setPassword sets the hash of the password, and then the lock, which is a part of the same field. The hash is in no argument, since
// everybody can read those.
func (t Tools) setPassword(ctx context.Context, u host.UserSpec) error {
	if u.Password != nil {
		line := u.Name + ":" + u.Password.Variable() + "\n"
		if err := execute(ctx, []string{"chpasswd", "-e"}, u.Name, strings.NewReader(line)); err != nil {
			return err
		}
	}
	switch {
	case u.Locked == nil:
		return nil
	case *u.Locked:
		return run(ctx, "usermod", []string{"-L"}, u.Name)
	}
	return run(ctx, "usermod", []string{"-U"}, u.Name)
}

// SetMember adds a user to a group, or removes it from the group.
func (t Tools) SetMember(ctx context.Context, user, group string, member bool) error {
	if member {
		return execute(ctx, []string{"gpasswd", "-a", user, group}, user, nil)
	}
	return execute(ctx, []string{"gpasswd", "-d", user, group}, user, nil)
}

// RemoveUser removes a user. Without -r, userdel keeps the home folder and the mail. It removes the group with the user's name if
// that is the primary one. To keep the group, the user first gets another one. usermod would give that also to the files in the home
// folder, so the user gets no home either.
func (t Tools) RemoveUser(ctx context.Context, name string, keepGroup bool) error {
	if keepGroup {
		if err := run(ctx, "usermod", []string{"-g", "nogroup", "-d", "/nonexistent"}, name); err != nil {
			return err
		}
	}
	return run(ctx, "userdel", nil, name)
}

func userArgs(u host.UserSpec) []string {
	var args []string
	if u.UID != nil {
		args = append(args, "-u", number(*u.UID))
	}
	for _, f := range []struct{ flag, value string }{{"-g", u.Group}, {"-d", u.Home}, {"-s", u.Shell}} {
		if f.value != "" {
			args = append(args, f.flag, f.value)
		}
	}
	if u.Comment != nil {
		args = append(args, "-c", *u.Comment)
	}
	if u.Expires == host.Never {
		args = append(args, "-e", "")
	} else if day, err := time.Parse(time.DateOnly, u.Expires); err == nil && day.Unix() >= 0 {
		args = append(args, "-e", strconv.FormatInt(day.Unix()/(24*60*60), 10)) // shadow 4.13 reads a date in the local time zone
	} else if u.Expires != "" {
		args = append(args, "-e", u.Expires)
	}
	if u.Groups != nil {
		args = append(args, "-G", strings.Join(*u.Groups, ","))
	}
	return args
}

func number(id uint32) string { return strconv.FormatUint(uint64(id), 10) }

// run runs one of the tools that take a name as the last argument.
func run(ctx context.Context, program string, args []string, name string) error {
	return execute(ctx, append(append([]string{program}, args...), "--", name), name, nil)
}

// execute runs a command line that is about an account.
func execute(ctx context.Context, argv []string, name string, input io.Reader) error {
	program := argv[0]
	answer, err := tool.Query{Argv: argv, Name: program + " " + name, Timeout: toolTimeout, Stdin: input, Merged: true}.Run(ctx)
	switch {
	case err == nil:
		return nil
	case tool.FailureOf(err) == tool.Missing:
		return fault.New(fault.NotAvailable, "%s is not installed (Debian's package passwd has it)", program)
	case tool.FailureOf(err) != tool.Exited:
		return fault.Of(err)
	case answer.Exit == 8 && (program == "userdel" || program == "usermod"):
		return fault.New(fault.Busy, "%s: processes of %s are running; stop them and apply again", program, name)
	case answer.Exit == 10 || answer.Exit == 1 && strings.Contains(answer.Message, "lock"):
		return fault.New(fault.Busy, "%s: %s", program, words.OneLine(answer.Message))
	}
	return fault.New(fault.Failed, "%s ended with %d: %s", program, answer.Exit, words.OneLine(answer.Message))
}
