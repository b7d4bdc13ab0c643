package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
)

// This file helps someone who has left out the word ssh, and would otherwise check or change the workstation.

// hasSSHForm reports whether a command is about this machine, and gyrum ssh has one of the same name for other hosts.
func (p *program) hasSSHForm(cmd *cobra.Command) bool {
	isTopCommand := cmd.HasParent() && cmd.Parent() == cmd.Root()
	return isTopCommand && slices.Contains(commandNames(newSSHCmd(p)), cmd.Name())
}

// suggestSSH prints the sshHint of a command that has failed or found nothing.
func (p *program) suggestSSH(cmd *cobra.Command) {
	if hint := p.sshHint(cmd); hint != "" {
		p.tell("%s", hint)
	}
}

// sshHint returns the advice for a local command that seems to be meant for other hosts, or "".
func (p *program) sshHint(cmd *cobra.Command) string {
	if p.caller.namesThisMachine() || !p.hasSSHForm(cmd) {
		return ""
	}
	args := cmd.Flags().Args()
	if len(args) > 0 && p.mayBeHost(cmd, args[0]) {
		return "for another host, run " + p.sshForm(cmd, args...)
	}
	if !local.IsCatalog(p.flags.catalog) {
		return ""
	}
	if p.flags.host != "" {
		record, destination := p.otherRecord(cmd)
		if destination == "" {
			return ""
		}
		return "to work on " + record + " and not on this machine, run " + p.sshForm(cmd, record)
	}
	_, hasRecord := p.recordOfThisMachine()
	if hasRecord {
		return ""
	}
	return cmd.CommandPath() + " is for this machine; for the hosts of the catalog, run " + p.sshForm(cmd)
}

func (p *program) mayBeHost(cmd *cobra.Command, word string) bool {
	_, isRecord := catalog.ResolveHost(p.flags.catalog, word)
	isLogin := strings.Contains(word, "@") && !strings.Contains(word, ":")
	takesNoArguments := cmd.ValidateArgs(nil) == nil && cmd.ValidateArgs([]string{word}) != nil
	return isRecord || isLogin || takesNoArguments
}

// sshForm returns the SSH command with the switches that choose what the user's command does, such as --drift.
func (p *program) sshForm(cmd *cobra.Command, args ...string) string {
	words := slices.Concat([]string{"gyrum", "ssh", cmd.Name()}, args)
	twin, _, _ := newSSHCmd(p).Find([]string{cmd.Name()}) // hasSSHForm has found it
	cmd.Flags().Visit(func(f *pflag.Flag) {
		isSwitch := f.Value.Type() == "bool" && f.Value.String() == "true" && f.Name != "auto-confirm"
		if isSwitch && twin.Flags().Lookup(f.Name) != nil {
			words = append(words, "--"+f.Name)
		}
	})
	return strings.Join(quoted(append(words, forwarded(cmd, "catalog")...)), " ")
}

// recordOfThisMachine returns the name of the record that a command would use without --host.
func (p *program) recordOfThisMachine() (name string, exists bool) {
	name, err := engine.HostName(p.flags.catalog, p.state().Host(p.flags.catalog))
	if err != nil {
		return "", false
	}
	return catalog.ResolveHost(p.flags.catalog, name)
}

// otherRecord returns the record that --host names, if that has an SSH destination and is not known to be the record of this machine.
func (p *program) otherRecord(cmd *cobra.Command) (record, destination string) {
	isForPerson := p.flags.format.value == formatText && !p.caller.namesThisMachine()
	if !isForPerson || !cmd.Flags().Changed("host") || p.flags.image {
		return "", ""
	}
	record, _ = catalog.ResolveHost(p.flags.catalog, p.flags.host)
	own, _ := p.recordOfThisMachine()
	if own == record || !p.hasSSHForm(cmd) {
		return "", ""
	}
	destination, _ = exit.UntilStopped(cmd.Context(), func() (string, error) { return p.destinationOf(record), nil }) // the caller sees a stop
	return record, destination
}

// noteOtherRecord warns of the otherRecord.
func (p *program) noteOtherRecord(cmd *cobra.Command) (err error) {
	record, destination := p.otherRecord(cmd)
	if destination == "" {
		return nil
	}
	p.notTheHost, err = engine.ShortHostName()
	if err != nil {
		return err
	}
	p.tell("warning: this works on this machine, %s, and not on %s; for that host, run %s", p.notTheHost, destination, p.sshForm(cmd, record))
	return nil
}

// refuseWorkstation returns an error if adopt would take this machine into a catalog of SSH hosts, although nobody has named it.
func (p *program) refuseWorkstation() error {
	if p.caller.namesThisMachine() || p.flags.host != "" {
		return nil
	}
	if _, hasRecord := p.recordOfThisMachine(); hasRecord {
		return nil
	}
	records, _ := fs.Glob(os.DirFS(p.flags.catalog), "hosts/*") // the pattern is valid
	isReachedOverSSH := func(file string) bool {
		return p.destinationOf(strings.TrimSuffix(path.Base(file), path.Ext(file))) != ""
	}
	if !slices.ContainsFunc(records, isReachedOverSSH) {
		return nil
	}
	return errors.New("nothing was adopted: this machine is not a host of the catalog; only if it should become one, name it with --host")
}

// maxRecordSize is far more than a host record needs.
const maxRecordSize = 1 << 20

// destinationOf returns the field ssh of a host record. It returns "" for a record with errors, which the command then reports.
func (p *program) destinationOf(host string) string {
	dir := os.DirFS(p.flags.catalog)
	name := catalog.Locate(dir, "hosts/"+host+".yaml")
	info, err := fs.Stat(dir, name)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxRecordSize {
		return ""
	}
	raw, err := fs.ReadFile(dir, name)
	if err != nil {
		return ""
	}
	document, _ := catalog.Document(name, raw)
	var record struct {
		SSH string `json:"ssh"`
	}
	err = json.Unmarshal(document, &record)
	if err != nil {
		return ""
	}
	return record.SSH
}
