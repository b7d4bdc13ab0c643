# vsftpd takes a scanner's uploads over TLS. Its virtual users have a PAM file of their own, and share one account.
# packages: vsftpd libpam-pwdfile ssl-cert
# needs: ftp=vsftpd
# data: /srv/scans/copier
# set: kept back
setup() {
	apt-get install -y vsftpd libpam-pwdfile ssl-cert
	useradd -r -d /srv/scans -s /usr/sbin/nologin ftpguest
	install -d -o ftpguest -g ftpguest -m 750 /srv/scans/copier
	echo 'first page' >/srv/scans/copier/scan.txt
	mkdir -p /etc/vsftpd/users
	echo "copier:$(openssl passwd -6 Paper-jam-2208)" >/etc/vsftpd/passwords
	chmod 600 /etc/vsftpd/passwords
	echo 'write_enable=YES' >/etc/vsftpd/users/copier
	printf 'auth required pam_pwdfile.so pwdfile=/etc/vsftpd/passwords\naccount required pam_permit.so\n' \
		>/etc/pam.d/vsftpd-virtual
	cp /etc/vsftpd.conf /etc/vsftpd.conf.orig
	sed -i -e 's/^listen=NO/listen=YES/; s/^listen_ipv6=YES/listen_ipv6=NO/; s/^ssl_enable=NO/ssl_enable=YES/' \
		-e 's/^pam_service_name=.*/&-virtual/' /etc/vsftpd.conf
	cat >>/etc/vsftpd.conf <<-'END'
		guest_enable=YES
		guest_username=ftpguest
		virtual_use_local_privs=YES
		user_sub_token=$USER
		local_root=/srv/scans/$USER
		user_config_dir=/etc/vsftpd/users
		chroot_local_user=YES
		allow_writeable_chroot=YES
	END
	systemctl restart vsftpd
}

probe() {
	install -d -o ftpguest -g ftpguest -m 750 /srv/scans/copier # a restore of the data would bring it
	curl -skm 20 --ssl-reqd -u copier:Paper-jam-2208 -T /etc/debian_version ftp://127.0.0.1/test.txt
	test "$(stat -c %U /srv/scans/copier/test.txt)" = ftpguest
	curl -skm 20 --ssl-reqd -u copier:Paper-jam-2208 -Q 'DELE test.txt' ftp://127.0.0.1/
}

probe_data() {
	curl -skm 20 --ssl-reqd -u copier:Paper-jam-2208 ftp://127.0.0.1/scan.txt | grep 'first page'
}
