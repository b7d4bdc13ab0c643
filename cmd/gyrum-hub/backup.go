package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"gyrum.ai/app/hub/backup"
	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/hub/webhook"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/atomicfile"
)

func newBackupCmd(f *flags) *cobra.Command {
	return &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the hub's keys and data",
		Long: `backup archives the keys, reports, catalog, members and approvals of a running hub. The archive
contains private keys, so restrict access to it.`,
		Example: `  gyrum-hub backup /srv/backup/hub.tar`,
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return f.backup(cmd.Context(), args[0]) },
	}
}

func (f *flags) backup(ctx context.Context, name string) error {
	c, err := readConfig(f.config)
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Dir(name)); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the directory %s does not exist; create it first", filepath.Dir(name))
	}
	raw, err := os.ReadFile(filepath.Join(f.state, keys.FileName))
	if err != nil {
		return fmt.Errorf("%w; run this as the user of the hub, or as root", err)
	}
	k, err := keys.Open(f.state)
	if err != nil {
		return err
	}
	b, err := broker.Start(broker.Config{Keys: k, URL: cmp.Or(f.nats, c.NATS, "tls://"+c.Messages)})
	if err != nil {
		return fmt.Errorf("%w; the hub must be running for a backup", err)
	}
	defer b.Close()
	return atomicfile.Stream(name, atomicfile.Options{}, func(w io.Writer) error { return backup.Write(ctx, b.Conn, raw, w) })
}

func newRestoreCmd(f *flags) *cobra.Command {
	return &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a hub from a backup",
		Long: `restore recreates a hub from a backup. The hub must be stopped and its state directory empty.
The keys are preserved, so hosts reconnect automatically. Unfinished rollouts are stopped,
because the backup may predate a stop request. A host's state is unknown until it has reconnected
and the hub has its current report.

Afterwards, publish the catalog again. A host that was removed after the backup is a member
again: remove it once more. The number of replicas is that of this hub, not of the backup.`,
		Example: `  systemctl stop gyrum-hub
  gyrum-hub restore /srv/backup/hub.tar
  systemctl start gyrum-hub`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return f.restore(cmd.Context(), args[0]) },
	}
}

func (f *flags) restore(ctx context.Context, name string) error {
	c, err := readConfig(f.config)
	if err != nil {
		return err
	}
	if entries, err := os.ReadDir(f.state); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: stop the hub and move that directory away", f.state)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	from, err := os.Open(name)
	if err != nil {
		return err
	}
	defer from.Close()
	raw, err := backup.Keys(from)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	owner, _ := os.Stat(f.state)
	if err := os.MkdirAll(f.state, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(f.state, keys.FileName), raw, 0o600); err != nil {
		return err
	}
	k, err := keys.Open(f.state)
	if err != nil {
		return err
	}
	var members []string
	b, err := broker.Start(broker.Config{Keys: k, URL: cmp.Or(f.nats, c.NATS), Dir: f.state, Listen: "127.0.0.1:0", MaxDisk: maxDisk})
	if err == nil {
		members, err = restoreStreams(ctx, b, c, from)
		b.Close()
	}
	if err == nil && owner != nil {
		err = giveTo(f.state, owner)
	}
	if err != nil { // half a hub would look like a whole one
		return errors.Join(err, os.RemoveAll(filepath.Join(f.state, keys.FileName)), os.RemoveAll(filepath.Join(f.state, broker.Folder)))
	}
	say(fmt.Sprintf(afterRestore, name, cmp.Or(strings.Join(members, ", "), "none")))
	return nil
}

// afterRestore says what a backup cannot know.
const afterRestore = `restored %s. Unfinished rollouts are stopped. Start the hub, and then:
  1. Run gyrum fleet publish. Hosts with a newer catalog than the backup's report an error until then.
  2. Hosts that were removed after the backup are members again. The publish offers to revoke those
     that the catalog lacks. Run gyrum fleet remove for the others.
  3. Invite the hosts that joined after the backup again.
Members: %s`

// restoreStreams restores the streams with the limits of this hub, and returns the hosts that are members.
func restoreStreams(ctx context.Context, b *broker.Broker, c *config, from io.ReadSeeker) ([]string, error) {
	limits := store.Limits{Disk: c.store(), Copies: c.Copies}
	replicas, err := limits.Replicas(b.Conn)
	if err != nil {
		return nil, err
	}
	if _, err := from.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	if err := backup.Restore(ctx, b.Conn, from, replicas); err != nil {
		return nil, err
	}
	restored, err := store.Open(ctx, b.Conn, limits)
	if err != nil {
		return nil, err
	}
	if c.Webhook != nil { // its queue has only the events since its creation
		if err := (&webhook.Sender{Store: restored}).Open(ctx); err != nil {
			return nil, err
		}
	}
	const why = "the hub was restored from a backup"
	if err := errors.Join(restored.Record(ctx, view.Event{Kind: "hub-restored", Text: why}), fleet.StopAll(ctx, restored, why)); err != nil {
		return nil, err
	}
	if err := errors.Join(fleet.MarkRestored(ctx, restored), web.AwaitRelease(ctx, restored)); err != nil {
		return nil, err
	}
	return restored.Keys(ctx, message.Hosts)
}

// giveTo gives everything in a folder to the owner that the folder had. The hub is often another user than whoever restores it.
func giveTo(folder string, owner fs.FileInfo) error {
	who, is := owner.Sys().(*syscall.Stat_t)
	if !is || os.Getuid() != 0 {
		return nil
	}
	return filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, int(who.Uid), int(who.Gid)))
	})
}
