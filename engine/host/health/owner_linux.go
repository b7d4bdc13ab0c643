package health

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// These are from sock_diag(7) and linux/inet_diag.h.
const (
	requestSize  = 56 // struct inet_diag_req_v2
	messageSize  = 72 // struct inet_diag_msg
	stateListen  = 10
	attrV6Only   = 11
	attrCgroupID = 21
)

// listeners returns the listening TCP sockets, or none if the kernel cannot be asked.
func (p Prober) listeners(ctx context.Context) (all []listener) {
	listing, err := Listing()
	if err != nil && p.Helper != nil {
		listing, _ = p.Helper(ctx)
	}
	for message := range strings.FieldsSeq(listing) {
		if data, err := hex.DecodeString(message); err == nil {
			all = append(all, parseListener(data))
		}
	}
	return all
}

// Listing returns the kernel's message about each listening TCP socket, in hexadecimal. Unlike /proc/PID/fd, sock_diag needs no
// capabilities, so a confined check sees the same as an apply.
func Listing() (string, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	return strings.Join(append(dump(fd, unix.AF_INET), dump(fd, unix.AF_INET6)...), "\n"), nil
}

func dump(fd int, family byte) (found []string) {
	request := make([]byte, unix.SizeofNlMsghdr+requestSize)
	binary.NativeEndian.PutUint32(request, uint32(len(request)))
	binary.NativeEndian.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(request[6:], unix.NLM_F_REQUEST|unix.NLM_F_DUMP)
	body := request[unix.SizeofNlMsghdr:]
	body[0], body[1] = family, unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(body[4:], 1<<stateListen)
	if _, err := unix.Write(fd, request); err != nil {
		return nil
	}
	for buffer := make([]byte, 32<<10); ; {
		n, err := unix.Read(fd, buffer)
		if err != nil {
			return found
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return found
		}
		for _, m := range messages {
			if m.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
				return found // the end, or an error
			}
			found = append(found, hex.EncodeToString(m.Data))
		}
	}
}

// parseListener decodes an inet_diag_msg with its attributes. It returns the zero value for a truncated one.
func parseListener(data []byte) (l listener) {
	if len(data) < messageSize {
		return l
	}
	address := netip.AddrFrom16([16]byte(data[8:])).Unmap()
	if data[0] == unix.AF_INET {
		address = netip.AddrFrom4([4]byte(data[8:]))
	}
	l.address = netip.AddrPortFrom(address, binary.BigEndian.Uint16(data[4:]))
	for rest := data[messageSize:]; len(rest) >= 4; {
		size, kind := int(binary.NativeEndian.Uint16(rest)), binary.NativeEndian.Uint16(rest[2:])
		switch {
		case size < 4 || size > len(rest):
			return l
		case kind == attrV6Only && size == 5:
			l.v6Only = rest[4] != 0
		case kind == attrCgroupID && size == 12:
			l.cgroup = binary.NativeEndian.Uint64(rest[4:])
		}
		rest = rest[min((size+3)&^3, len(rest)):]
	}
	return l
}

// checkOwner returns an error if a listener is known to be outside the control groups of the owners.
func checkOwner(serving []listener, owners []string) error {
	root, checked := cgroupRoot(), map[uint64]bool{0: true}
	for _, l := range serving {
		if root == "" || len(owners) == 0 || checked[l.cgroup] {
			continue
		}
		checked[l.cgroup] = true
		units := unitsOf(root, l.cgroup)
		switch {
		case len(units) == 0:
			return errors.New("the port belongs to a process outside the unit; ss -ltnp shows which")
		case !slices.ContainsFunc(units, func(unit string) bool { return isOwner(owners, unit) }):
			return fmt.Errorf("the port belongs to %s; stop that, or name it in health.listener if it serves this unit", units[len(units)-1])
		}
	}
	return nil
}

// isOwner reports whether a unit is one of the owners, or the scope that one of them has made for a container, as docker.service
// makes docker-ID.scope. A container in the host's network listens itself.
func isOwner(owners []string, unit string) bool {
	name, isScope := strings.CutSuffix(unit, ".scope")
	runtime, id, _ := strings.Cut(name, "-")
	isContainer := isScope && len(id) == 64
	return slices.Contains(owners, unit) || isContainer && slices.Contains(owners, runtime+".service")
}

// cgroupRoot returns where cgroup v2 is mounted, or "".
func cgroupRoot() string {
	for _, dir := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"} {
		var s unix.Statfs_t
		if unix.Statfs(dir, &s) == nil && s.Type == unix.CGROUP2_SUPER_MAGIC {
			return dir
		}
	}
	return ""
}

// unitsOf returns the slices and the unit that contain a control group, outermost first. The group's ID is its inode number.
func unitsOf(root string, cgroup uint64) (units []string) {
	_ = filepath.WalkDir(root, func(dir string, e fs.DirEntry, err error) error {
		var s unix.Stat_t
		if err != nil || !e.IsDir() || unix.Stat(dir, &s) != nil || s.Ino != cgroup {
			return nil
		}
		for name := range strings.FieldsFuncSeq(dir[len(root):], func(r rune) bool { return r == '/' }) {
			units = append(units, strings.TrimPrefix(name, "_")) // systemd escapes names such as cpu.service
			if !strings.HasSuffix(name, ".slice") {
				break // the unit's own processes choose the names below it
			}
		}
		return fs.SkipAll
	})
	return units
}
