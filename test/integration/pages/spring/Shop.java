import java.util.List;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.bind.Binder;

/** Prints the settings that Spring Boot binds from its working directory. */
public class Shop {
  public record Db(String url, int poolSize, List<String> replicas, Map<String, String> paths) {}

  public static void main(String[] args) {
    var context = SpringApplication.run(Object.class, "--spring.main.banner-mode=off", "--logging.level.root=warn");
    System.out.println(Binder.get(context.getEnvironment()).bind("db", Db.class).get());
  }
}
