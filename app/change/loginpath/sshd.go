package loginpath

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/internal/format/unitfile"
)

// SSHD is the configuration with which sshd would serve a login after its next start.
type SSHD struct {
	// settings is the output of sshd -T. It is empty if sshd is not installed, or if rejection is set.
	settings  string
	rejection error
	// bySocket is set if systemd listens in place of sshd after the next boot.
	bySocket bool
	// socket has the settings of ssh.socket if bySocket is set.
	socket unitfile.Settings
	// listenProblem is the reason why sshd would not listen at the connection's address, or "".
	listenProblem string
}

// ObserveSSHD asks sshd for its configuration. command is the command line of the service.
func ObserveSSHD(ctx context.Context, command []string, user string, c Connection) SSHD {
	if _, err := os.Stat(command[0]); err != nil || !c.Known() {
		return SSHD{}
	}
	prepareSSHD()
	client := c.Client.Addr()
	login := fmt.Sprintf("user=%s,host=%s,addr=%s,laddr=%s,lport=%d", user, client, client, c.Server.Addr(), c.Server.Port())
	settings, err := output(ctx, append(slices.Clone(command), "-T", "-C", login)...)
	if err != nil {
		return SSHD{rejection: err}
	}
	socket := askSystemd(ctx, "is-enabled", "ssh.socket")
	s := SSHD{settings: settings, bySocket: socket == "enabled"}
	if s.bySocket {
		s.socket, err = readUnit("ssh.socket")
		if err != nil {
			s.listenProblem = err.Error()
		}
	} else {
		s.listenProblem = s.tryListening(c)
	}
	return s
}

// prepareSSHD creates the directory without which sshd does not even test its configuration. systemd removes it with the service.
func prepareSSHD() {
	_ = os.Mkdir("/run/sshd", 0o755) // sshd reports it if it is still missing
}

// values returns the arguments of all lines with a keyword, which is in lower case.
func (s SSHD) values(keyword string) (all []string) {
	for line := range strings.Lines(s.settings) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == keyword {
			all = append(all, words[1:]...)
		}
	}
	return all
}

// endpointsFor returns the configured endpoints through which the server's address can be reached, on any port.
func (s SSHD) endpointsFor(c Connection) (endpoints []netip.AddrPort) {
	server := c.Server.Addr()
	for _, text := range s.values("listenaddress") {
		endpoint, err := netip.ParseAddrPort(text)
		sameFamily := endpoint.Addr().Is4() == server.Is4() // sshd has a socket for each family
		if err == nil && sameFamily && covers(endpoint.Addr(), server) {
			endpoints = append(endpoints, endpoint)
		}
	}
	return endpoints
}

// Ports returns the ports on which sshd is configured to listen at the server's address.
func (s SSHD) Ports(c Connection) (ports []string) {
	for _, endpoint := range s.endpointsFor(c) {
		ports = append(ports, strconv.Itoa(int(endpoint.Port())))
	}
	return ports
}

// NextPorts returns the ports on which sshd, or systemd in its place, will listen at the server's address after a reboot.
func (s SSHD) NextPorts(c Connection) (ports []string) {
	if !s.bySocket {
		return s.Ports(c)
	}
	for _, text := range s.socket.Values("Socket", "ListenStream") {
		if !strings.Contains(text, ":") { // a port alone stands for all addresses
			text = "[::]:" + text
		}
		endpoint, err := netip.ParseAddrPort(text)
		if err == nil && covers(endpoint.Addr(), c.Server.Addr()) {
			ports = append(ports, strconv.Itoa(int(endpoint.Port())))
		}
	}
	return ports
}

// tryListening returns why sshd could listen at none of its endpoints for a connection, or "".
func (s SSHD) tryListening(c Connection) string {
	problem := fmt.Sprintf("sshd would not listen at %s, only at %s", c.Server.Addr(), strings.Join(s.values("listenaddress"), ", "))
	for _, endpoint := range s.endpointsFor(c) {
		err := tryBinding(endpoint)
		isOwn := errors.Is(err, syscall.EADDRINUSE) && (endpoint.Port() == c.Server.Port() || isHeldBySSHD(endpoint.Port()))
		if err == nil || isOwn {
			return ""
		}
		problem = fmt.Sprintf("sshd could not listen at %s: %v", endpoint, err)
	}
	return problem
}

// tryBinding binds a socket as sshd does, without listening.
func tryBinding(endpoint netip.AddrPort) error {
	domain := syscall.AF_INET6
	var address syscall.Sockaddr = &syscall.SockaddrInet6{Port: int(endpoint.Port()), Addr: endpoint.Addr().As16()}
	if endpoint.Addr().Is4() {
		domain = syscall.AF_INET
		address = &syscall.SockaddrInet4{Port: int(endpoint.Port()), Addr: endpoint.Addr().As4()}
	}
	socket, err := syscall.Socket(domain, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer syscall.Close(socket)
	if err := syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return err
	}
	return syscall.Bind(socket, address)
}

// isHeldBySSHD reports whether a process of ssh.service listens on a port.
func isHeldBySSHD(port uint16) bool {
	inodes := map[string]bool{}
	for _, l := range listeners() {
		if l.endpoint.Port() == port {
			inodes["socket:["+l.inode+"]"] = true
		}
	}
	processes, _ := os.ReadFile("/sys/fs/cgroup/system.slice/ssh.service/cgroup.procs") // a stopped service has none
	for pid := range strings.FieldsSeq(string(processes)) {
		descriptors, _ := filepath.Glob("/proc/" + pid + "/fd/*")
		for _, descriptor := range descriptors {
			if target, _ := os.Readlink(descriptor); inodes[target] {
				return true
			}
		}
	}
	return false
}

// Serves reports whether this configuration is the one for a connection. It is not if the login came through another SSH server.
func (s SSHD) Serves(c Connection) bool {
	if s.settings == "" || s.listenProblem != "" {
		return false
	}
	return s.bySocket || slices.Contains(s.Ports(c), strconv.Itoa(int(c.Server.Port())))
}

// Problem returns why sshd would not start or not listen for the connection, or "".
func (s SSHD) Problem() string {
	if s.rejection != nil {
		return "sshd would not start: " + s.rejection.Error()
	}
	return s.listenProblem
}

// Differs reports whether the configuration is another than before.
func (s SSHD) Differs(before SSHD) bool { return s.settings != before.settings }

// WasReadSince reports whether the running sshd has read its files after a time, and after their last change. sshd writes its PID
// file whenever it has read them.
func (s SSHD) WasReadSince(since time.Time) bool {
	pidFiles := s.values("pidfile")
	if len(pidFiles) == 0 {
		return false
	}
	readAt := changedAt(pidFiles[0])
	lastChange := since.UnixNano()
	_ = filepath.WalkDir("/etc/ssh", func(path string, _ fs.DirEntry, _ error) error {
		lastChange = max(lastChange, changedAt(path))
		return nil
	})
	return readAt > lastChange
}

// BootWarning returns a warning if sshd now needs the connection's address when it starts, and did not before. It returns "" otherwise.
func (s SSHD) BootWarning(ctx context.Context, before SSHD, c Connection) string {
	if !s.needsAddress(c) || before.needsAddress(c) {
		return ""
	}
	version := "ipv6"
	if c.Server.Addr().Is4() {
		version = "ipv4"
	}
	nonlocal, _ := os.ReadFile("/proc/sys/net/" + version + "/ip_nonlocal_bind") // it is off by default
	order := askSystemd(ctx, "show", "--value", "--property=After", "ssh.service")
	if strings.TrimSpace(string(nonlocal)) == "1" || strings.Contains(order, "network-online.target") {
		return ""
	}
	return fmt.Sprintf("warning: sshd listens at %s only if that address exists when it starts, and it does not try again. If the address "+
		"comes from DHCP or a VPN, a reboot locks you out; set the sysctl net.%s.ip_nonlocal_bind to 1", c.Server.Addr(), version)
}

func (s SSHD) needsAddress(c Connection) bool {
	endpoints := s.endpointsFor(c)
	if s.bySocket || len(endpoints) == 0 || c.Server.Addr().IsLoopback() {
		return false
	}
	return !slices.ContainsFunc(endpoints, func(e netip.AddrPort) bool { return e.Addr().IsUnspecified() })
}

// StartTrial starts an sshd that reads its configuration anew and serves one login, and returns the client's end of its connection.
// sshd sees the addresses of c, so that Match blocks and the options of keys apply as they will later. It opens no port on the host.
func StartTrial(command []string, c Connection) (net.Conn, error) {
	client, server, err := replicate(c)
	if err != nil {
		return nil, err
	}
	defer server.Close()
	socket, err := server.File()
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	defer socket.Close()

	prepareSSHD()
	sshd := exec.Command(command[0], append(slices.Clone(command[1:]), "-i")...)
	sshd.Stdin, sshd.Stdout = socket, socket
	if err := sshd.Start(); err != nil {
		return nil, errors.Join(err, client.Close())
	}
	go func() { _ = sshd.Wait() }() // it ends with the connection, and the client reports why
	return client, nil
}
