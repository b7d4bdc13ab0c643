package main

import (
	"encoding/json"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/exit"
	"gyrum.ai/cmd/gyrum/internal/local"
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
	if p.flags.host != "" || !local.IsCatalog(p.flags.catalog) {
		return ""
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

func (p *program) sshForm(cmd *cobra.Command, args ...string) string {
	return strings.Join(quoted(slices.Concat([]string{"gyrum", "ssh", cmd.Name()}, args, forwarded(cmd, "catalog"))), " ")
}

// recordOfThisMachine returns the name of the record that a command would use without --host.
func (p *program) recordOfThisMachine() (name string, exists bool) {
	name, err := engine.HostName(p.flags.catalog, p.state().Host(p.flags.catalog))
	if err != nil {
		return "", false
	}
	return catalog.ResolveHost(p.flags.catalog, name)
}

// noteOtherRecord warns if --host names a record that has an SSH destination and is not known to be that of this machine.
func (p *program) noteOtherRecord(cmd *cobra.Command) error {
	isForPerson := p.flags.format.value == formatText && !p.caller.namesThisMachine()
	if !isForPerson || !cmd.Flags().Changed("host") || p.flags.image {
		return nil
	}
	record, _ := catalog.ResolveHost(p.flags.catalog, p.flags.host)
	own, _ := p.recordOfThisMachine()
	if own == record || !p.hasSSHForm(cmd) {
		return nil
	}
	destination, err := exit.UntilStopped(cmd.Context(), func() (string, error) { return p.destinationOf(record), nil })
	if destination == "" || err != nil {
		return err
	}
	p.notTheHost, err = engine.ShortHostName()
	if err != nil {
		return err
	}
	p.tell("warning: this works on this machine, %s, and not on %s; for that host, run %s", p.notTheHost, destination, p.sshForm(cmd, record))
	return nil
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
