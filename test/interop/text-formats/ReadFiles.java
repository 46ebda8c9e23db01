import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;

/**
 * Reads a JSON list of [format, text], and prints what Java finds in each text after saving it as UTF-8, or null if Java
 * refuses it. The argument is the path of a scratch file.
 */
public class ReadFiles {
    public static void main(String[] args) throws Exception {
        var json = new ObjectMapper().configure(JsonGenerator.Feature.ESCAPE_NON_ASCII, true);
        var results = new ArrayList<Object>();
        for (String[] file : json.readValue(System.in, String[][].class)) {
            try {
                results.add(read(file[0], file[1].getBytes(StandardCharsets.UTF_8), Path.of(args[0])));
            } catch (Exception refused) {
                results.add(null);
            }
        }
        json.writeValue(System.out, results);
    }

    static Map<?, ?> read(String format, byte[] bytes, Path scratch) throws Exception {
        if (format.equals("jaas")) return usersIn(Files.write(scratch, bytes));
        if (format.equals("client")) {
            var config = new ZKClientConfig(Files.write(scratch, bytes).toString());
            return Map.of("secure", String.valueOf(config.getBoolean(ZKClientConfig.SECURE_CLIENT)));
        }
        var properties = new Properties();
        properties.load(new ByteArrayInputStream(bytes));
        if (format.equals("properties")) return properties;
        // The shell's `reconfig -file` makes this call.
        return Map.of("members", QuorumPeerConfig.parseDynamicConfig(properties, 0, true, false, null).toString());
    }

    static Map<String, Object> usersIn(Path file) throws Exception {
        var jaas = Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()));
        var modules = jaas.getAppConfigurationEntry("Server");
        var users = new HashMap<String, Object>();
        if (modules == null) return users;
        for (var module : modules)
            for (var option : module.getOptions().entrySet())
                if (option.getKey().startsWith("user_")) users.put(option.getKey().substring(5), option.getValue());
        return users;
    }
}
